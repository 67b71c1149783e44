//! Builds the web UI if it is out of date, so that every way of building the server embeds it.

use std::error::Error;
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

#[expect(clippy::print_stderr, reason = "cargo shows it when the build fails")]
fn main() -> ExitCode {
    if let Err(error) = embed() {
        eprintln!("\nerror: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn embed() -> Result<(), Box<dyn Error>> {
    let web = PathBuf::from(std::env::var("CARGO_MANIFEST_DIR")?).join("../../web");
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    // Builds with different profiles can run at the same time, and share `web/dist`.
    let lock = File::open(web.join("package.json"))?;
    lock.lock()?;

    let mut changed = None;
    for source in SOURCES.map(|name| web.join(name)) {
        println!("cargo::rerun-if-changed={}", source.display());
        changed = changed.max(modified(&source));
    }
    if modified(&web.join(LAST_OUTPUT)) < changed {
        if modified(&web.join("node_modules/.package-lock.json"))
            < modified(&web.join("package-lock.json"))
        {
            npm(&web, &["ci", "--include=dev", "--no-audit", "--no-fund"])?;
        }
        npm(&web, &["run", "build"])?;
    }

    // Embed a copy, so that another build of `web/dist` can't change the files during compilation.
    let assets = out.join("assets");
    if assets.exists() {
        fs::remove_dir_all(&assets)?;
    }
    copy(&web.join("dist"), &assets)?;
    let folder = assets
        .to_str()
        .ok_or("the build folder's path is not UTF-8")?;
    let code = format!("#[derive(Debug, RustEmbed)] #[folder = {folder:?}] struct Assets;");
    Ok(fs::write(out.join("assets.rs"), code)?)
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

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir(to)?;
    for entry in from.read_dir()? {
        let entry = entry?;
        copy(&entry.path(), &to.join(entry.file_name()))?;
    }
    Ok(())
}
