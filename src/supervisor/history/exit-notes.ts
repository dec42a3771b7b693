/** Tells from the notes of a log history whether a process has failed by itself. Pure. */

/** The history has this note before an exit that was requested, but looks like a failure. */
export const requestedExitNote = 'stopped on request';

/**
 * Whether the note, as `describeExit` words it, reports an error or a crash. SIGINT, SIGTERM and SIGKILL come from
 * outside, and so do the exit codes with which a shell reports them.
 */
export function isFailureNote(note: string): boolean {
  return /^(?:exited with code (?!(?:0|130|137|143)$)\d+|terminated by SIG(?:ABRT|BUS|FPE|ILL|SEGV|SYS|TRAP))$/.test(
    note,
  );
}
