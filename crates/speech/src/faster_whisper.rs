//! The Python scripts that install and run faster-whisper.
//!
//! They are part of the binary instead of the installation, so they always match the node.

/// The versions and hashes of the wheels. An installation has a copy with the name [`LOCK_FILE`].
pub const LOCK: &str = include_str!("../python/wheels.lock");
pub const LOCK_FILE: &str = "wheels.lock";
pub const INSTALLER_FILE: &str = "install.py";

/// The names and contents of the files. Python runs their folder as the engine.
pub const FILES: [(&str, &str); 7] = [
    ("__main__.py", include_str!("../python/__main__.py")),
    ("packages.py", include_str!("../python/packages.py")),
    ("ggml.py", include_str!("../python/ggml.py")),
    ("recognise.py", include_str!("../python/recognise.py")),
    ("windows.py", include_str!("../python/windows.py")),
    (INSTALLER_FILE, include_str!("../python/install.py")),
    (LOCK_FILE, LOCK),
];
