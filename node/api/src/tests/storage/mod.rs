//! Tests of archives, storage policies, verification and the storage report.

