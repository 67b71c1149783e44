//! Hashes and checks passwords with Argon2id, and slows down guessing.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, OnceLock, mpsc};
use std::time::{Duration, Instant};

use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher as _, PasswordVerifier as _};
use argon2::{Algorithm, Argon2, Params, Version};
use catalog::access::users::Totp;
use parking_lot::Mutex;
use protocol::cluster::node_status::{StatusReport, WrongPasswords};
use protocol::id::{NodeId, UserId};
use protocol::name::folded;
use protocol::time::Backoff;
use tokio::sync::{Semaphore, oneshot, watch};

use crate::totp::attempts::Attempts;

/// Memory in KiB, rounds and lanes: a check takes about 20 ms of one core.
const COST: (u32, u32, u32) = (19 * 1024, 2, 1);
/// Limits for stored hashes, so that none can exhaust the memory.
const MEMORY_MAX_KIB: u32 = 256 * 1024;
const ROUNDS_MAX: u32 = 16;
/// Maximum concurrent checks; each uses a core.
const AT_ONCE: usize = 2;
/// Maximum queued checks: enough for a whole studio to sign in within seconds.
const WAITING_MAX: usize = 256;
/// Length of a password in characters.
pub const LENGTH: std::ops::RangeInclusive<usize> = 10..=200;

/// Failed attempts allowed before backoff starts.
const FREE_TRIES: u32 = 10;
/// A failure count resets after this time without an attempt.
const FORGOTTEN_AFTER: Duration = Duration::from_mins(15);
const WAIT_MAX: Duration = Duration::from_mins(1);
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), WAIT_MAX);
/// Maximum number of failure counts; the oldest are dropped first.
const COUNTS_MAX: usize = 10_000;

/// Why a password was not checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("too many sign-ins are in progress; try again shortly")]
    Busy,
    #[error("too many incorrect passwords; try again in {0} s")]
    Wait(u64),
    #[error("the password cannot be hashed")]
    Failed,
}

/// Maximum number of failure counts reported to other nodes.
const REPORTED_MAX: usize = 64;

/// Number of wrong passwords and time of the last one, by the hash of name and address.
type FailureCounts = BTreeMap<u64, (u32, Instant)>;

/// The newest report of each node.
type Reports = watch::Receiver<Arc<BTreeMap<NodeId, StatusReport>>>;

/// Checks passwords; cheap to clone.
#[derive(Debug, Clone)]
pub struct Passwords {
    waiting: Arc<Semaphore>,
    wrong: Arc<Mutex<FailureCounts>>,
    codes: Arc<Mutex<Attempts>>,
    /// This node's id, and the reports with the other nodes' failure counts.
    others: Option<(NodeId, Reports)>,
}

impl Default for Passwords {
    fn default() -> Self {
        Self {
            waiting: Arc::new(Semaphore::new(WAITING_MAX)),
            wrong: Arc::default(),
            codes: Arc::default(),
            others: None,
        }
    }
}

impl Passwords {
    /// Includes the failure counts of other nodes, so that switching nodes gives a client no extra
    /// attempts.
    #[must_use]
    pub fn among(self, me: NodeId, reports: Reports) -> Self {
        Self {
            others: Some((me, reports)),
            ..self
        }
    }

    /// This node's highest failure counts, to report to the other nodes.
    pub fn wrong(&self) -> Vec<WrongPasswords> {
        let wrong = self.wrong.lock();
        let recent = wrong
            .iter()
            .filter(|(_, (_, at))| at.elapsed() < FORGOTTEN_AFTER);
        let counts = recent.map(|(&of, &(count, _))| WrongPasswords { of, count });
        let mut counts: Vec<_> = counts.collect();
        let codes = self.codes.lock();
        counts.extend(codes.report(Instant::now()));
        counts.sort_by_key(|one| Reverse(one.count));
        counts.truncate(REPORTED_MAX);
        counts
    }

    fn counted_elsewhere(&self, of: u64) -> u32 {
        let Some((me, reports)) = &self.others else {
            return 0;
        };
        let reports = reports.borrow();
        let others = reports.values().filter(|report| report.node != *me);
        let counts = others.flat_map(|report| report.wrong_passwords.iter());
        let counts = counts.filter(|one| one.of == of).map(|one| one.count);
        counts.fold(0, u32::saturating_add)
    }

    /// Counts an attempt at the second factor of `user`, or returns the time to wait.
    pub fn count_code(&self, user: UserId, totp: &Totp) -> Result<(), Duration> {
        // An accepted code changes the key, which resets the count on all nodes.
        let step = totp.used_steps.last().copied().unwrap_or_default();
        let state = format!("{} {step} {}", totp.id, totp.recovery_codes.len());
        let key = hashed(&user.to_string(), &state);

        let elsewhere = self.counted_elsewhere(key);
        let mut codes = self.codes.lock();
        codes.count(user, key, elsewhere, Instant::now())
    }

    /// Hashes a new password.
    ///
    /// # Errors
    /// [`Error::Busy`].
    pub async fn hash(&self, password: String) -> Result<String, Error> {
        let hash = self.work(move || hash(&password)).await?;
        hash.ok_or(Error::Failed)
    }

    /// Whether `password` matches the hash `stored`. The check takes as long for an unknown user,
    /// who has no hash.
    ///
    /// Attempts are counted per name and client address, so that an attacker cannot lock a user
    /// out.
    ///
    /// # Errors
    ///
    /// [`Error::Busy`], or [`Error::Wait`] after too many failed attempts.
    pub async fn verify(
        &self,
        name: &str,
        address: &str,
        password: String,
        stored: Option<String>,
    ) -> Result<bool, Error> {
        let key = hashed(name, address);
        self.check_wait(key, Instant::now())?;
        let passwords = self.clone();
        // The attempt is counted on the password thread, before the check. Otherwise, concurrent
        // attempts would all pass the limit, and those of a client that disconnects wouldn't count.
        let attempt = move || {
            passwords.count_attempt(key, Instant::now())?;
            let is_correct = verify(&password, stored.as_deref());
            let mut wrong = passwords.wrong.lock();
            if is_correct {
                wrong.remove(&key);
            } else if let Some((_, at)) = wrong.get_mut(&key) {
                *at = Instant::now();
            }
            Ok::<_, Error>(is_correct)
        };
        self.work(attempt).await?
    }

    /// Checks the limit and counts an attempt as failed, in one atomic step.
    fn count_attempt(&self, key: u64, now: Instant) -> Result<(), Error> {
        let elsewhere = self.counted_elsewhere(key);
        let mut wrong = self.wrong.lock();
        Self::backoff(&wrong, key, elsewhere, now)?;
        wrong.retain(|_, (_, at)| now.duration_since(*at) < FORGOTTEN_AFTER);
        if wrong.len() >= COUNTS_MAX && !wrong.contains_key(&key) {
            let oldest = wrong.iter().min_by_key(|(_, (_, at))| *at);
            if let Some(oldest) = oldest.map(|(key, _)| *key) {
                wrong.remove(&oldest);
            }
        }
        let (count, at) = wrong.entry(key).or_insert((0, now));
        *count += 1;
        *at = now;
        Ok(())
    }

    fn check_wait(&self, key: u64, now: Instant) -> Result<(), Error> {
        let elsewhere = self.counted_elsewhere(key);
        let wrong = self.wrong.lock();
        Self::backoff(&wrong, key, elsewhere, now)
    }

    fn backoff(wrong: &FailureCounts, key: u64, elsewhere: u32, now: Instant) -> Result<(), Error> {
        let Some((count, at)) = wrong.get(&key) else {
            return Ok(());
        };
        let count = count.saturating_add(elsewhere);
        if count < FREE_TRIES {
            return Ok(());
        }

        let wait = BACKOFF.delay(count - FREE_TRIES);
        match wait.checked_sub(now.duration_since(*at)) {
            Some(left) if !left.is_zero() => Err(Error::Wait(left.as_secs() + 1)),
            _ => Ok(()),
        }
    }

    /// Runs `work` on a password thread. It keeps its queue slot even if the client disconnects,
    /// because the work continues.
    async fn work<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        let slot = Arc::clone(&self.waiting);
        let slot = slot.try_acquire_owned().map_err(|_| Error::Busy)?;
        let (tell, done) = oneshot::channel();
        let task = Box::new(move || {
            // The receiver may have been dropped.
            drop(tell.send(work()));
            drop(slot);
        });
        THREADS.send(task).map_err(|_| Error::Failed)?;
        done.await.map_err(|_| Error::Failed)
    }
}

type Task = Box<dyn FnOnce() + Send>;

/// Dedicated threads for password checks. In the shared blocking pool, every thread would retain
/// the memory of a check for a while.
static THREADS: LazyLock<mpsc::Sender<Task>> = LazyLock::new(|| {
    let (sender, tasks) = mpsc::channel::<Task>();
    let tasks = Arc::new(Mutex::new(tasks));
    for _ in 0..AT_ONCE {
        let tasks = Arc::clone(&tasks);
        std::thread::spawn(move || {
            let next = || tasks.lock().recv();
            while let Ok(task) = next() {
                task();
            }
        });
    }
    sender
});

/// The key of a failure count. Names are normalised as in the user lookup, so that all spellings of
/// a name share one count. Nodes exchange these keys, so they must not change between releases.
fn hashed(name: &str, address: &str) -> u64 {
    let text = format!("{}\n{address}", folded(name.trim()));
    let hash = *blake3::hash(text.as_bytes()).as_bytes();
    hash.iter()
        .take(8)
        .fold(0, |all, byte| all << 8 | u64::from(*byte))
}

fn argon2() -> Argon2<'static> {
    let (memory, rounds, lanes) = COST;
    let params = Params::new(memory, rounds, lanes, None).expect("the parameters are valid");
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

fn hash(password: &str) -> Option<String> {
    let hash = argon2().hash_password(password.as_bytes()).ok()?;
    Some(hash.to_string())
}

fn verify(password: &str, stored: Option<&str>) -> bool {
    static DUMMY_HASH: OnceLock<Option<String>> = OnceLock::new();
    let dummy_hash = DUMMY_HASH.get_or_init(|| hash("of no person"));
    let Some(text) = stored.or(dummy_hash.as_deref()) else {
        return false;
    };
    let Ok(parsed) = PasswordHash::new(text) else {
        return false;
    };
    let params = Params::try_from(&parsed);
    let is_affordable = params
        .is_ok_and(|params| params.m_cost() <= MEMORY_MAX_KIB && params.t_cost() <= ROUNDS_MAX);
    let is_correct = is_affordable
        && argon2()
            .verify_password(password.as_bytes(), &parsed)
            .is_ok();
    is_correct && stored.is_some()
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    #[tokio::test]
    async fn only_the_right_password_of_a_known_user_verifies() {
        let passwords = Passwords::default();
        let stored = passwords.hash("correct horse".to_owned()).await.unwrap();
        assert!(
            stored.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"),
            "{stored}"
        );
        let check = async |password: &str, stored: Option<&str>| {
            let stored = stored.map(str::to_owned);
            let checked = passwords.verify("ana", "::1", password.to_owned(), stored);
            checked.await.unwrap()
        };
        assert!(check("correct horse", Some(&stored)).await);
        assert!(!check("correct horses", Some(&stored)).await);
        assert!(!check("of no person", None).await);
        let costly = stored.replace("m=19456", "m=4000000");
        assert!(!check("correct horse", Some(&costly)).await);
        assert!(!check("x", Some("nonsense")).await);
    }

    #[test]
    fn after_ten_wrong_passwords_the_next_try_waits_but_only_from_there() {
        let passwords = Passwords::default();
        let now = Instant::now();
        let key = |address: &str| hashed("ana", address);
        let wait = |count, after_s| {
            let mut wrong = passwords.wrong.lock();
            wrong.insert(key("10.0.0.1"), (count, now));
            drop(wrong);
            passwords.check_wait(key("10.0.0.1"), now + Duration::from_secs(after_s))
        };
        assert_eq!(wait(9, 0), Ok(()));
        assert!(matches!(wait(10, 0), Err(Error::Wait(_))));
        assert_eq!(wait(10, 1), Ok(()));
        assert!(matches!(wait(40, 59), Err(Error::Wait(_))));
        assert_eq!(wait(40, 60), Ok(()), "never longer than a minute");
        assert_eq!(passwords.check_wait(key("10.0.0.2"), now), Ok(()));
    }

    #[tokio::test]
    async fn tries_at_other_nodes_count_too() {
        let report = |node, count| {
            let of = hashed("ana", "10.0.0.1");
            let vitals = StatusReport {
                wrong_passwords: vec![WrongPasswords { of, count }],
                ..StatusReport::empty(node, Timestamp::default())
            };
            (node, vitals)
        };
        let reports = BTreeMap::from([report(NodeId(1), 50), report(NodeId(2), 9)]);
        let (_sender, reports) = watch::channel(Arc::new(reports));
        let passwords = Passwords::default().among(NodeId(1), reports);
        let attempt = async |address: &str| {
            let wrong = passwords.verify("Ana", address, "wrong".to_owned(), None);
            wrong.await
        };
        let began = Instant::now();
        assert_eq!(attempt("10.0.0.1").await, Ok(false));
        // The backoff lasts only a second, so it is checked at a fixed time.
        let next = passwords.check_wait(hashed("ana", "10.0.0.1"), began);
        assert_eq!(next, Err(Error::Wait(2)));
        assert_eq!(attempt("10.0.0.2").await, Ok(false));
        assert_eq!(attempt("10.0.0.2").await, Ok(false));
        assert_eq!(passwords.wrong()[0].count, 2);
    }

    #[test]
    fn all_spellings_of_a_name_share_one_count() {
        for spelling in [" ren\u{e9}\t", "RENE\u{301}", "ren\u{e9}\u{fe0f}"] {
            assert_eq!(hashed(spelling, "::1"), hashed("ren\u{e9}", "::1"));
        }
        let released = blake3::hash(b"ana\n::1");
        assert_eq!(hashed("ana", "::1").to_be_bytes(), released.as_bytes()[..8]);
    }

    #[tokio::test]
    async fn concurrent_attempts_cannot_exceed_the_limit() {
        let passwords = Passwords::default();
        // With a count this high, the backoff outlasts the test even on a slow machine.
        let long_ago = Instant::now().checked_sub(WAIT_MAX).unwrap();
        let key = hashed("ana", "::1");
        passwords.wrong.lock().insert(key, (40, long_ago));
        let attempts = (0..20).map(|_| passwords.verify("ana", "::1", "wrong".to_owned(), None));
        let results = futures::future::join_all(attempts).await;
        assert_eq!(results.iter().filter(|result| result.is_ok()).count(), 1);
    }
}
