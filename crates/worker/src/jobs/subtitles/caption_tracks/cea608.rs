//! Pure: turns CEA-608 caption codes into cues, without their styles and positions.
//!
//! A roll-up caption becomes one cue per row, so that a transcript has each word once.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use cea608_types::tables::{Channel, Code, Control};

use crate::jobs::subtitles::CUES_MAX;

/// Control codes are sent twice. The copy follows within this time at any frame rate.
const REPEAT_MS: u64 = 100;

/// The start and duration of a caption in milliseconds, and its plain text.
pub(crate) type Caption = (i64, u64, String);

/// Characters by row and column.
type Memory = BTreeMap<(u8, u8), char>;

/// The state of one video field, which carries two caption channels.
#[derive(Debug, Default)]
pub(super) struct Field {
    pub(super) screens: [Screen; 2],
    /// The channel that characters belong to; `None` during programme information (XDS).
    current: Option<usize>,
    last_control: Option<([u8; 2], i64)>,
}

impl Field {
    pub(super) fn push(&mut self, pair: [u8; 2], at_ms: i64) {
        // Some tools write no parity bits, and files have no transmission errors to detect.
        let pair = pair.map(|byte| byte ^ (u8::from(byte.count_ones().is_multiple_of(2)) << 7));
        let codes = match Code::from_data(pair) {
            Ok([Code::NUL, Code::NUL]) | Err(_) => return,
            Ok(codes) => codes,
        };

        let last = self.last_control.take();
        if last.is_some_and(|(last, last_ms)| last == pair && at_ms.abs_diff(last_ms) <= REPEAT_MS)
        {
            return;
        }
        match codes[0] {
            Code::Control(control) => {
                self.current = Some(usize::from(control.channel() == Channel::TWO));
                self.last_control = Some((pair, at_ms));
            }
            Code::Unknown(_) => self.current = None,
            _ => {}
        }

        if let Some(channel) = self.current {
            for code in codes {
                self.screens[channel].push(code, at_ms);
            }
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Mode {
    #[default]
    PopOn,
    PaintOn,
    RollUp,
}

/// The state of one caption channel.
#[derive(Debug, Default)]
pub(super) struct Screen {
    pub(super) has_text: bool,
    mode: Mode,
    /// Whether the codes belong to the text service that shares the channel.
    is_text_service: bool,
    /// Whether the displayed roll-up row is complete. It stays until the next one starts.
    is_row_complete: bool,
    displayed: Memory,
    hidden: Memory,
    row: u8,
    column: u8,
    shown_ms: i64,
    captions: Vec<Caption>,
}

impl Screen {
    /// All captions. One that was never erased has no end.
    pub(super) fn finish(&mut self) -> Vec<Caption> {
        self.end_caption(i64::MAX);
        std::mem::take(&mut self.captions)
    }

    fn push(&mut self, code: Code, at_ms: i64) {
        match (code.char(), code) {
            (Some(letter), _) if !self.is_text_service => {
                // An extended character replaces the fallback that precedes it.
                if code.needs_backspace() {
                    self.column = self.column.saturating_sub(1);
                }
                self.write(letter, at_ms);
            }
            (None, Code::Control(control)) => self.control(control.code(), at_ms),
            _ => {}
        }
    }

    fn control(&mut self, control: Control, at_ms: i64) {
        match control {
            Control::ResumeCaptionLoading => self.resume(Mode::PopOn),
            Control::ResumeDirectionCaptioning => self.resume(Mode::PaintOn),
            Control::RollUp2 | Control::RollUp3 | Control::RollUp4 => {
                if self.mode != Mode::RollUp {
                    self.erase(at_ms);
                    self.hidden.clear();
                    self.column = 0;
                }
                self.resume(Mode::RollUp);
            }
            Control::EndOfCaption => {
                self.end_caption(at_ms);
                std::mem::swap(&mut self.displayed, &mut self.hidden);
                self.resume(Mode::PopOn);
            }
            Control::EraseDisplayedMemory => self.erase(at_ms),
            Control::EraseNonDisplayedMemory => self.hidden.clear(),
            Control::TextRestart | Control::ResumeTextDisplay => self.is_text_service = true,
            _ if self.is_text_service => {}
            _ => self.edit(control, at_ms),
        }
    }

    fn edit(&mut self, control: Control, at_ms: i64) {
        let (row, column) = (self.row, self.column);
        match control {
            Control::CarriageReturn if self.mode == Mode::RollUp => {
                (self.is_row_complete, self.column) = (true, 0);
            }
            Control::PreambleAddress(address) => {
                if self.mode != Mode::RollUp {
                    self.row = address.row();
                }
                self.column = address.column();
                self.end_before_overwriting(at_ms);
            }
            Control::Backspace => {
                self.column = column.saturating_sub(1);
                self.memory().remove(&(row, column.saturating_sub(1)));
            }
            Control::DeleteToEndOfRow if !self.is_row_complete => {
                self.end_before_overwriting(at_ms);
                self.memory()
                    .retain(|cell, _| cell.0 != row || cell.1 < column);
            }
            Control::MidRow(_) | Control::TransparentSpace | Control::FlashOn => {
                self.write(' ', at_ms);
            }
            Control::TabOffset1 => self.column = column.saturating_add(1),
            Control::TabOffset2 => self.column = column.saturating_add(2),
            Control::TabOffset3 => self.column = column.saturating_add(3),
            _ => {}
        }
    }

    fn resume(&mut self, mode: Mode) {
        self.is_row_complete &= mode == Mode::RollUp;
        (self.mode, self.is_text_service) = (mode, false);
    }

    fn memory(&mut self) -> &mut Memory {
        match self.mode {
            Mode::PopOn => &mut self.hidden,
            Mode::PaintOn | Mode::RollUp => &mut self.displayed,
        }
    }

    fn write(&mut self, letter: char, at_ms: i64) {
        if self.is_row_complete || self.displayed.is_empty() {
            self.erase(at_ms);
        }

        // Rows have 32 columns, but the text of longer ones is kept.
        let cell = (self.row, self.column);
        self.memory().insert(cell, letter);
        self.column = self.column.saturating_add(1);
        self.has_text |= letter != ' ';
    }

    fn end_before_overwriting(&mut self, at_ms: i64) {
        let rest_of_row = (self.row, self.column)..=(self.row, u8::MAX);
        let has_rest = self.displayed.range(rest_of_row).next().is_some();
        if has_rest && self.mode != Mode::PopOn && !self.is_row_complete {
            self.end_caption(at_ms);
        }
    }

    fn erase(&mut self, at_ms: i64) {
        self.end_caption(at_ms);
        self.displayed.clear();
        self.is_row_complete = false;
    }

    fn end_caption(&mut self, at_ms: i64) {
        let start_ms = std::mem::replace(&mut self.shown_ms, at_ms);
        let text = text(&self.displayed);
        if text.is_empty() || at_ms <= start_ms {
            return;
        }

        let duration_ms = at_ms.abs_diff(start_ms);
        if self.mode != Mode::PopOn
            && let Some((last_ms, last_duration_ms, last_text)) = self.captions.last_mut()
            && *last_text == text
            && last_ms.saturating_add_unsigned(*last_duration_ms) == start_ms
            && !self.is_row_complete
        {
            // The cursor has moved, but nothing was overwritten.
            *last_duration_ms = last_duration_ms.saturating_add(duration_ms);
        } else if self.captions.len() < CUES_MAX {
            self.captions.push((start_ms, duration_ms, text));
        }
    }
}

/// The rows from top to bottom, with one space between words.
fn text(memory: &Memory) -> String {
    let mut text = String::new();
    let mut last: Option<(u8, u8)> = None;
    for (&(row, column), &letter) in memory.iter().filter(|(_, letter)| **letter != ' ') {
        match last.replace((row, column)) {
            Some((last_row, _)) if last_row != row => text.push('\n'),
            Some((_, last_column)) if column - last_column > 1 => text.push(' '),
            _ => {}
        }
        text.push(letter);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends a word every 100 ms. Four hexadecimal digits are a code, and other words are text.
    #[track_caller]
    fn check(words: &str, expected: &[&str]) {
        let mut field = Field::default();
        for (number, word) in (0..).zip(words.split(' ')) {
            let bytes = match u16::from_str_radix(word, 16) {
                Ok(code) if word.len() == 4 => code.to_be_bytes().to_vec(),
                _ => format!("{word}\0").into_bytes(),
            };
            for pair in bytes.as_chunks::<2>().0 {
                field.push(*pair, number * 100);
            }
        }

        let captions = field.screens.iter_mut().flat_map(Screen::finish);
        let found: Vec<String> = captions
            .map(|(start_ms, duration_ms, text)| format!("{start_ms}+{duration_ms} {text}"))
            .collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn a_pop_on_caption_appears_when_it_is_complete() {
        check(
            "1420 1470 two 1450 one 142f 142f 142c",
            &["500+200 one\ntwo"],
        );
        check(
            "1420 U 1224 berx 1421 1120 1137 1137 142f 142c",
            &["800+100 Über ♪"],
        );
    }

    #[test]
    fn roll_up_and_paint_on_captions_have_each_word_once() {
        check(
            "1425 142d one 1425 142d 1470 two 142c",
            &["200+400 one", "600+100 two"],
        );
        check(
            "1429 1470 three 1470 1424 two 142c",
            &["200+200 three", "500+100 two"],
        );
    }

    #[test]
    fn channels_and_other_services_stay_apart() {
        check(
            "1429 one 1c29 uno 142c 1c2c",
            &["100+300 one", "300+200 uno"],
        );
        check(
            "1529 on 0103 Title 0f1d 152a URL 1529 e 152c",
            &["100+800 one"],
        );
    }
}
