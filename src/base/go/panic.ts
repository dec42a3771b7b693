/** The exit code of a Go program that has panicked. */
export const panicExitCode = 2;
