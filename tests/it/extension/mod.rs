//! The webhook, the eviction guard and the aggregated API on a real API server, with the objects of
//! the chart.

mod api;
mod drain;
mod guard;
mod rig;
mod webhook;
