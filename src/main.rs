//! The program, with the built-in plugins.

/// The commands need less CPU with it than with the allocator of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    quorate::main(quorate::plugin::registry())
}
