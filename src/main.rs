//! The program, with the built-in plugins.

/// Faster than the allocator of glibc, and much faster than that of musl.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    quorate::main(quorate::plugin::registry())
}
