//! Finds the files of other projects that some tests read. `tests/data/README.md` lists them.

use std::path::{Path, PathBuf};

/// A file or folder below QUORATE_TEST_DATA.
pub fn public_data(path: &str) -> PathBuf {
    let folder = std::env::var_os("QUORATE_TEST_DATA").expect("QUORATE_TEST_DATA is not set");
    Path::new(&folder).join(path)
}
