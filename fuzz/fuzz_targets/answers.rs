//! Fuzzes `entries::answers`.

#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| quorate_fuzz::entries::answers(data));
