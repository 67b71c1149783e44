//! Archives, storage policies, verification and the storage report.

