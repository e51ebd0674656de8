//! `quorate what-if`.

mod add;
mod doubts;
mod drain;
mod engines;
mod extenders;
mod judge;
mod lose;
mod returns;
mod upgrade;
mod whole_input;
