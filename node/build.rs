//! Gives the binary its Git commit, and the server its web UI and manual, built if out of date.

use std::error::Error;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::SystemTime;

/// The inputs of the build, relative to `web`.
const SOURCES: [&str; 11] = [
    "src",
    "public",
    "scripts",
    "index.html",
    "review.html",
    "package.json",
    "package-lock.json",
    "tsconfig.json",
    "vite.config.ts",
    "vite.review.config.ts",
    "../monitoring/alerts.json",
];

/// Written by the last step of the build, so an interrupted build counts as out of date.
const LAST_OUTPUT: &str = "dist/routes.json.br";
const LAST_MANUAL_OUTPUT: &str = "dist/manual/search.json";

#[expect(clippy::print_stderr, reason = "cargo shows it when the build fails")]
fn main() -> ExitCode {
    if let Some(commit) = commit() {
        println!("cargo::rustc-env=REELMESH_COMMIT={commit}");
    }
    link_debug_build_without_pie();
    if cfg!(feature = "server")
        && let Err(error) = embed()
    {
        eprintln!("\nerror: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Tests start the binary very often, and relocating a position-independent executable slows each
/// start. Release builds keep PIE for address space randomisation.
fn link_debug_build_without_pie() {
    let is = |name: &str, value: &str| std::env::var(name).is_ok_and(|found| found == value);
    if is("PROFILE", "debug")
        && is("CARGO_CFG_TARGET_OS", "linux")
        && is("CARGO_CFG_TARGET_ENV", "gnu")
    {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}

/// The short hash of the checked-out commit. Builds without a repository can set `REELMESH_COMMIT`.
fn commit() -> Option<String> {
    println!("cargo::rerun-if-env-changed=REELMESH_COMMIT");
    if let Ok(commit) = std::env::var("REELMESH_COMMIT") {
        return Some(commit);
    }
    let git = |arguments: &[&str]| {
        // Without `--git-dir`, an unpacked archive would take the commit of a repository around it.
        let mut git = Command::new("git");
        let output = git.arg("--git-dir=../.git").args(arguments).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    };
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["rev-parse", "--git-path", name])?;
        // A missing file would count as changed in every build.
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn embed() -> Result<(), Box<dyn Error>> {
    let web = PathBuf::from(std::env::var("CARGO_MANIFEST_DIR")?).join("../web");
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    // Builds with different profiles can run at the same time, and share `web/dist`.
    let lock = File::open(web.join("package.json"))?;
    lock.lock()?;

    let sources = SOURCES.map(|name| web.join(name));
    build(&web, "build", &sources, LAST_OUTPUT)?;

    // The manual has its own step, so that editing a page doesn't rebuild the web UI. It comes
    // second, because the web UI's build empties `dist`.
    let list = fs::read_to_string(web.join("manual/sources.txt"))?;
    let mut sources = vec![web.join("manual")];
    sources.extend(list.lines().map(|name| web.join("..").join(name)));
    build(&web, "manual", &sources, LAST_MANUAL_OUTPUT)?;

    // Embed a copy, so that another build of `web/dist` can't change the files during compilation.
    let assets = out.join("assets");
    if assets.exists() {
        fs::remove_dir_all(&assets)?;
    }
    let mut names = Vec::new();
    copy(&web.join("dist"), &assets, "", &mut names)?;
    names.sort();
    let mut code = String::new();
    for name in names {
        let path = format!("assets/{name}");
        writeln!(code, "({name:?}, include_bytes!({path:?})),")?;
    }
    Ok(fs::write(out.join("web_ui.rs"), format!("&[{code}]"))?)
}

/// Runs an npm script if any of its `sources` is newer than its last output.
fn build(web: &Path, script: &str, sources: &[PathBuf], last_output: &str) -> Result<(), String> {
    let mut changed = None;
    for source in sources {
        println!("cargo::rerun-if-changed={}", source.display());
        changed = changed.max(modified(source));
    }
    if modified(&web.join(last_output)) >= changed {
        return Ok(());
    }

    if modified(&web.join("node_modules/.package-lock.json"))
        < modified(&web.join("package-lock.json"))
    {
        npm(web, &["ci", "--include=dev", "--no-audit", "--no-fund"])?;
    }
    npm(web, &["run", script])
}

/// When a file, or anything in a folder, last changed. `None` if it doesn't exist.
fn modified(path: &Path) -> Option<SystemTime> {
    let own = path.metadata().and_then(|file| file.modified()).ok();
    let entries = path.read_dir().into_iter().flatten().flatten();
    entries
        .map(|entry| modified(&entry.path()))
        .fold(own, Ord::max)
}

fn npm(web: &Path, arguments: &[&str]) -> Result<(), String> {
    const NEEDS: &str = "The web UI needs Node.js 20.19 or later, with npm. Install it and build \
        again, or pass --no-default-features to build only the client commands.";
    let command = format!("npm {}", arguments.join(" "));
    // Cargo reads standard output as instructions.
    let status = Command::new("npm")
        .args(arguments)
        .current_dir(web)
        .stdout(io::stderr())
        .status();
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!(
            "`{command}` failed ({status}); its output is above. {NEEDS}"
        )),
        Err(error) => Err(format!("Cannot run `{command}`: {error}. {NEEDS}")),
    }
}

/// Copies a folder, and adds the paths of its files to `names`, each after `prefix`.
fn copy(from: &Path, to: &Path, prefix: &str, names: &mut Vec<String>) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in from.read_dir()? {
        let file_name = entry?.file_name();
        let (from, to) = (from.join(&file_name), to.join(&file_name));
        let name = format!("{prefix}{}", file_name.display());
        if from.is_dir() {
            copy(&from, &to, &format!("{name}/"), names)?;
        } else {
            fs::copy(from, to)?;
            names.push(name);
        }
    }
    Ok(())
}
