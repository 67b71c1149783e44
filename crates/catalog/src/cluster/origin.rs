//! Pure: moves of the origin, and outages of the node that has it.

use protocol::Record;
use protocol::cluster::origin::{Location, Moved};
use protocol::id::NodeId;

use crate::Catalog;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;
use crate::snapshot;

/// The number of earlier locations that are remembered.
const EARLIER_KEPT: usize = 32;

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct OriginState {
    pub moved: Moved,
    /// The number of moves that have begun.
    pub moves: u32,
    pub moving: Option<Move>,
    /// Whether nodes play finished units from their outboxes, because none can publish.
    pub plays_outboxes: bool,
}

/// A move in progress.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Move {
    pub number: u32,
    pub plan: Plan,
    pub step: Step,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Plan {
    pub from: Location,
    pub to: Location,
    /// The node that copies the files. It accesses `to` directly.
    pub mover: NodeId,
    /// Whether `from` is lost, so that nothing is copied from it.
    pub is_lost: bool,
}

/// The steps of a move, in order. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Step {
    /// The files are copied, while the cluster uses the old origin.
    Copying,
    /// Publishing is paused, and the last changes are copied.
    Closing,
    /// The cluster uses the new origin. Files that it lacks are taken from their second copies, or
    /// rendered again.
    Filling,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum OriginCommand {
    /// Begins a move, which replaces one that is in progress.
    Move(Box<Plan>),
    CancelMove,
    /// Takes a move to its next step, unless it has been replaced or has left `from`.
    Advance {
        number: u32,
        from: Step,
    },
    /// Returns a move from closing to copying, so that publishing resumes.
    Reopen {
        number: u32,
    },
    PlayOutboxes(bool),
}

impl OriginCommand {
    /// Describes an administrator's command for the audit log; `None` for those of nodes.
    pub(crate) fn subject(&self) -> Option<String> {
        match self {
            Self::Move(plan) if plan.is_lost => {
                Some(format!("began to replace the lost origin with {}", plan.to))
            }
            Self::Move(plan) => Some(format!("began to move the origin to {}", plan.to)),
            Self::CancelMove => Some("cancelled a move of the origin".to_owned()),
            Self::Advance { .. } | Self::Reopen { .. } | Self::PlayOutboxes(_) => None,
        }
    }
}

impl OriginState {
    /// Whether a node whose origin has this `version` can change it.
    pub fn is_open(&self, version: u32) -> bool {
        self.moved.version == version && self.step() != Some(Step::Closing)
    }

    pub fn step(&self) -> Option<Step> {
        self.moving.as_ref().map(|moving| moving.step)
    }

    pub(crate) fn record(&self) -> Option<snapshot::Record> {
        (*self != Self::default()).then(|| snapshot::Record::Origin(Box::new(self.clone())))
    }

    fn begin(&mut self, plan: Plan) -> Result<Reply, Rejection> {
        if let Some(moving) = &mut self.moving
            && moving.step == Step::Filling
            && !plan.is_lost
        {
            if !moving.plan.to.is_same_storage(&plan.to) {
                return Err(Reason::OriginIsFilling.into());
            }
            moving.plan.mover = plan.mover;
            return Ok(Reply::Done);
        }

        self.moves = self.moves.saturating_add(1);
        self.moving = Some(Move {
            number: self.moves,
            plan,
            step: Step::Copying,
        });
        Ok(Reply::Done)
    }

    fn cancel(&mut self) -> Result<Reply, Rejection> {
        match self.step() {
            None => Ok(Reply::Already),
            Some(Step::Filling) => Err(Reason::OriginIsFilling.into()),
            Some(Step::Copying | Step::Closing) => {
                self.moving = None;
                Ok(Reply::Done)
            }
        }
    }

    fn advance(&mut self, number: u32, from: Step) -> Reply {
        let Some(moving) = self.move_at(number, from) else {
            return Reply::Already;
        };

        match from {
            Step::Copying => moving.step = Step::Closing,
            Step::Closing => {
                moving.step = Step::Filling;
                let plan = moving.plan.clone();
                self.switch(number, plan);
            }
            Step::Filling => self.moving = None,
        }
        Reply::Done
    }

    fn switch(&mut self, number: u32, Plan { from, to, .. }: Plan) {
        let earlier = &mut self.moved.earlier;
        earlier.retain(|place| !place.is_same_storage(&from));
        earlier.push(from);
        earlier.retain(|place| !place.is_same_storage(&to));
        earlier.drain(..earlier.len().saturating_sub(EARLIER_KEPT));

        self.moved.version = number;
        self.moved.location = to;
    }

    fn reopen(&mut self, number: u32) -> Reply {
        let Some(moving) = self.move_at(number, Step::Closing) else {
            return Reply::Already;
        };
        moving.step = Step::Copying;
        Reply::Done
    }

    fn move_at(&mut self, number: u32, step: Step) -> Option<&mut Move> {
        let moving = self.moving.as_mut();
        moving.filter(|moving| moving.number == number && moving.step == step)
    }
}

impl Catalog {
    pub fn origin(&self) -> &OriginState {
        &self.origin
    }

    pub(crate) fn change_origin(&mut self, command: OriginCommand) -> Result<Reply, Rejection> {
        let state = &mut *self.origin;
        match command {
            OriginCommand::Move(plan) => state.begin(*plan),
            OriginCommand::CancelMove => state.cancel(),
            OriginCommand::Advance { number, from } => Ok(state.advance(number, from)),
            OriginCommand::Reopen { number } => Ok(state.reopen(number)),
            OriginCommand::PlayOutboxes(plays) => {
                state.plays_outboxes = plays;
                Ok(Reply::Done)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on(node: &str) -> Location {
        Location {
            url: "file://./origin".to_owned(),
            nodes: vec![node.to_owned()],
            ..Location::default()
        }
    }

    fn plan(from: &str, to: &str) -> Plan {
        Plan {
            from: on(from),
            to: on(to),
            mover: NodeId(2),
            is_lost: false,
        }
    }

    fn switch(state: &mut OriginState, from: &str, to: &str) {
        assert_eq!(state.begin(plan(from, to)), Ok(Reply::Done));
        for step in [Step::Copying, Step::Closing] {
            assert_eq!(state.advance(state.moves, step), Reply::Done);
        }
    }

    #[test]
    fn publishing_pauses_while_closing_and_then_needs_the_new_version() {
        let mut state = OriginState::default();
        state.begin(plan("a", "b")).unwrap();
        assert!(state.is_open(0));

        state.advance(1, Step::Copying);
        assert!(!state.is_open(0));
        state.reopen(1);
        assert!(state.is_open(0));
        assert_eq!(state.advance(1, Step::Closing), Reply::Already);

        state.advance(1, Step::Copying);
        state.advance(1, Step::Closing);
        assert!(!state.is_open(0) && state.is_open(1));
    }

    #[test]
    fn the_mover_of_a_replaced_move_changes_nothing() {
        let mut state = OriginState::default();
        state.begin(plan("a", "b")).unwrap();
        state.begin(plan("a", "c")).unwrap();

        assert_eq!(state.advance(1, Step::Copying), Reply::Already);
        assert_eq!(state.step(), Some(Step::Copying));
    }

    #[test]
    fn an_incomplete_origin_can_only_be_left_if_it_is_lost() {
        let mut state = OriginState::default();
        switch(&mut state, "a", "b");

        assert!(state.cancel().is_err() && state.begin(plan("b", "c")).is_err());
        let lost = Plan {
            is_lost: true,
            ..plan("b", "c")
        };
        assert_eq!(state.begin(lost), Ok(Reply::Done));
    }

    #[test]
    fn the_origin_can_return_to_an_earlier_place() {
        let mut state = OriginState::default();
        switch(&mut state, "a", "b");
        state.advance(1, Step::Filling);
        switch(&mut state, "b", "a");

        assert_eq!(state.moved.instead_of(&on("a")), None);
        assert_eq!(state.moved.instead_of(&on("b")), Some(&on("a")));
    }
}
