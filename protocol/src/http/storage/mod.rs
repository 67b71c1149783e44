//! Pure: HTTP bodies for archives, storage policies, verification and the storage report.

