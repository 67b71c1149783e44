//! The errors of second factors and of the sign-in policy.
//!
//! They don't use 401, which clients take for a wrong password or an expired session.

use std::time::Duration;

use axum::http::{StatusCode, header};
use catalog::rejection::Reason;
use protocol::time::Timestamp;

use super::{Error, sentence};

impl Error {
    pub(crate) fn passwords_disabled() -> Self {
        let detail = "Passwords are turned off for this cluster. Use single sign-on.";
        Self::new(StatusCode::FORBIDDEN, "passwords_disabled", detail)
    }

    pub(crate) fn totp_required() -> Self {
        let detail = "This account also needs a code from its authenticator app. If your client doesn't ask for one, upgrade it or sign in through a browser.";
        Self::new(StatusCode::FORBIDDEN, "totp_required", detail)
    }

    pub(crate) fn totp_enrolment_required() -> Self {
        let detail = "This account must set up two-factor authentication. Sign in through a browser, or with the current version of `reelmesh login`.";
        Self::new(StatusCode::FORBIDDEN, "totp_enrolment_required", detail)
    }

    /// It doesn't say whether the code is correct for another time, which would help to guess one.
    pub(crate) fn totp_incorrect(now: Timestamp) -> Self {
        let detail = format!(
            "Incorrect code. If new codes fail too, compare your device's clock with the cluster's, which reads {now} (UTC)."
        );
        Self::new(StatusCode::FORBIDDEN, "totp_incorrect", detail)
    }

    pub(crate) fn recovery_code_incorrect() -> Self {
        let detail = "This recovery code is incorrect or has already been used.";
        Self::new(StatusCode::FORBIDDEN, "totp_incorrect", detail)
    }

    pub(crate) fn totp_used() -> Self {
        Self::new(
            StatusCode::FORBIDDEN,
            "totp_used",
            sentence(&Reason::CodeUsed),
        )
    }

    pub(crate) fn too_many_codes(wait: Duration) -> Self {
        let seconds = wait.as_secs() + 1;
        let detail = format!(
            "Too many incorrect codes. Try again in {seconds} s. If you didn't enter them, your password is compromised, so ask an administrator for a reset link."
        );
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too_many_codes", detail)
            .with(header::RETRY_AFTER, seconds)
    }

    pub(crate) fn totp_unavailable(detail: &str) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "totp_unavailable", detail)
    }
}
