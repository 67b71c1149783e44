//! Pure: transactions, which apply several commands completely or not at all (format level 4).
//!
//! The commands are encoded and cut into chunks that fit into a log entry. All but the last chunk
//! are staged, which changes nothing that users see. The last one commits the transaction.

use std::sync::Arc;

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use protocol::time::{Span, Timestamp};

use crate::context::Context;
use crate::limits::count;
use crate::outcome::{Rejection, Reply};
use crate::persistent::Map;
use crate::rejection::Reason;
use crate::{Catalog, Command};

/// Maximum encoded size of a transaction. It has room for the largest timeline file.
const TRANSACTION_MAX_BYTES: usize = 48 << 20;
/// Maximum number of changes in a transaction, which delays all other commands while it is applied.
const CHANGES_MAX: usize = 40_000;
/// Maximum encoded size of one command, which keeps its records well below their own limit.
const COMMAND_MAX_BYTES: usize = 256 << 10;
/// Size of a chunk. The rest of a 64 KiB log entry is for the request's header.
const CHUNK_BYTES: usize = 60 << 10;
/// Maximum number of staged chunks, which is enough for two transactions of the largest size.
const STAGED_MAX: usize = 2048;
/// How long a chunk waits for its commit.
const STAGED_KEPT: Span = Span::from_secs(600);

/// The staged chunks and when they arrived, by transaction and number.
pub(crate) type Staged = Map<(BlobHash, u16), (Timestamp, Arc<Chunk>)>;

/// A piece of a transaction's commands, each of which is preceded by its length.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Chunk {
    pub transaction: BlobHash,
    /// Counts from 0.
    pub number: u16,
    pub bytes: Vec<u8>,
}

/// The steps of a transaction. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum TransactionCommand {
    Stage(Chunk) = 0,
    /// Authorises, applies and audits each command in this chunk and those before it. Replies like
    /// the first command that changes anything.
    Commit(Chunk) = 1,
    /// Drops the staged chunks of a transaction that won't be committed.
    Discard(BlobHash) = 2,
}

impl From<TransactionCommand> for Command {
    fn from(command: TransactionCommand) -> Self {
        Self::Transaction(command)
    }
}

/// The commands that carry out a transaction.
#[derive(Debug, Clone)]
pub struct Transaction {
    pub id: BlobHash,
    pub staging: Vec<Command>,
    pub commit: Command,
}

impl Transaction {
    /// Encodes `commands`. `salt` must differ between concurrent transactions with equal commands.
    ///
    /// # Errors
    /// The commands exceed a limit, or can't be part of a transaction.
    pub fn new(level: FormatLevel, salt: &[u8], commands: &[Command]) -> Result<Self, Rejection> {
        check(commands)?;
        let mut bytes = Vec::new();
        for command in commands {
            let encoded = codec::encode_at(level, command);
            let given = match &encoded {
                Ok(encoded) => count(encoded.len()),
                Err(codec::Error::TooLarge { size, .. }) => count(*size),
                Err(_) => return Err(Reason::InvalidTransaction.into()),
            };
            let limit = count(COMMAND_MAX_BYTES);
            if given > limit {
                return Err(Reason::ChangeTooLarge { given, limit }.into());
            }
            bytes.extend(given.to_le_bytes());
            bytes.extend(encoded.unwrap_or_default());
        }
        let (given, limit) = (count(bytes.len()), count(TRANSACTION_MAX_BYTES));
        if given > limit {
            return Err(Reason::TransactionTooLarge { given, limit }.into());
        }
        let id = BlobHash::of(&[salt, BlobHash::of(&bytes).as_bytes().as_slice()].concat());
        let chunk = |(bytes, number): (&[u8], u16)| Chunk {
            transaction: id,
            number,
            bytes: bytes.to_vec(),
        };
        let mut chunks: Vec<Chunk> = bytes.chunks(CHUNK_BYTES).zip(0..).map(chunk).collect();
        let last = chunks.pop().ok_or(Reason::InvalidTransaction)?;
        let staging = chunks.into_iter().map(TransactionCommand::Stage);
        Ok(Self {
            id,
            staging: staging.map(Command::from).collect(),
            commit: TransactionCommand::Commit(last).into(),
        })
    }
}

impl Catalog {
    /// Whether a transaction has staged chunks.
    pub fn is_staged(&self, transaction: BlobHash) -> bool {
        self.staged.keys().any(|(id, _)| *id == transaction)
    }

    pub(crate) fn change_transactions(
        &mut self,
        context: &mut Context,
        command: TransactionCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            TransactionCommand::Stage(_) if self.staged.len() >= STAGED_MAX => {
                Err(Reason::TooManyStagedChunks.into())
            }
            TransactionCommand::Stage(chunk) => {
                self.load_chunk(context.at, chunk);
                Ok(Reply::Done)
            }
            TransactionCommand::Commit(last) => {
                let commands = self.staged_commands(&last)?;
                let reply = self.execute_all(context, commands)?;
                self.staged.retain(|(id, _), _| *id != last.transaction);
                Ok(reply)
            }
            TransactionCommand::Discard(transaction) if self.is_staged(transaction) => {
                self.staged.retain(|(id, _), _| *id != transaction);
                Ok(Reply::Done)
            }
            TransactionCommand::Discard(_) => Ok(Reply::Already),
        }
    }

    pub(crate) fn load_chunk(&mut self, at: Timestamp, chunk: Chunk) {
        let key = (chunk.transaction, chunk.number);
        self.staged.insert(key, (at, Arc::new(chunk)));
    }

    pub(crate) fn staged_chunks(&self) -> impl Iterator<Item = (Timestamp, Chunk)> {
        self.staged
            .values()
            .map(|(at, chunk)| (*at, (**chunk).clone()))
    }

    /// Drops the chunks of transactions whose proposer has gone.
    pub(crate) fn expire_chunks(&mut self) {
        let now = self.at;
        self.staged.retain(|_, (at, _)| *at + STAGED_KEPT > now);
    }

    fn staged_commands(&self, last: &Chunk) -> Result<Vec<Command>, Rejection> {
        let mut bytes = Vec::new();
        for number in 0..last.number {
            let staged = self.staged.get(&(last.transaction, number));
            let (_, chunk) = staged.ok_or(Reason::IncompleteTransaction)?;
            bytes.extend_from_slice(&chunk.bytes);
        }
        bytes.extend_from_slice(&last.bytes);
        let commands = decode(&bytes).ok_or(Reason::InvalidTransaction)?;
        check(&commands)?;
        Ok(commands)
    }

    fn execute_all(
        &mut self,
        context: &mut Context,
        commands: Vec<Command>,
    ) -> Result<Reply, Rejection> {
        self.atomically(|catalog| {
            let mut first = Reply::Already;
            for (command, number) in commands.into_iter().zip(1..) {
                context.begin_part(number);
                match catalog.execute(context, command) {
                    Ok(reply) if first == Reply::Already => first = reply,
                    Ok(_) => {}
                    // There is nothing to undo yet.
                    Err(rejection) if first == Reply::Already => return Ok(Err(rejection)),
                    Err(rejection) => return Err(rejection),
                }
            }
            Ok(Ok(first))
        })?
    }
}

fn decode(mut bytes: &[u8]) -> Option<Vec<Command>> {
    let mut commands = Vec::new();
    while !bytes.is_empty() {
        let (size, rest) = bytes.split_first_chunk::<8>()?;
        let size = usize::try_from(u64::from_le_bytes(*size)).ok()?;
        let (command, rest) = rest.split_at_checked(size)?;
        commands.push(codec::decode(command).ok()?);
        bytes = rest;
    }
    Some(commands)
}

fn check(commands: &[Command]) -> Result<(), Rejection> {
    let mut changes = 0;
    for command in commands {
        changes += match command {
            // Nodes inspect pool commands and format levels before they are applied, and can't do
            // so inside a transaction.
            Command::Transaction(_) | Command::Pool(_) | Command::RaiseLevel(_) => {
                return Err(Reason::InvalidTransaction.into());
            }
            Command::Add(additions) => additions.len().max(1),
            _ => 1,
        };
    }
    let (given, limit) = (count(changes), count(CHANGES_MAX));
    if given > limit {
        return Err(Reason::TooManyChanges { given, limit }.into());
    }
    Ok(())
}
