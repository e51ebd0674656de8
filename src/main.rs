//! The program, with the built-in plugins.

fn main() -> std::process::ExitCode {
    quorate::main(quorate::plugin::registry())
}
