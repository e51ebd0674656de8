//! Databases beside an autoscaler: `case` describes a history, and `play` plays and judges it.
//!
//! With `QUORATE_TRACE=1` and `--nocapture`, each play prints its timeline.

mod case;
mod model;
mod play;
mod random;
mod scenarios;
mod trouble;
mod upgrade;
