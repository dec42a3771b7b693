/** How etcdctl reports the end of a command that it has run. */
import { err, ok, type Result } from '../../../base/result.ts';
import type { CommandEnd } from '../cobra/host.ts';

/** Checks that a command has succeeded. The error has Go's text. */
export function checkCommandEnd(end: CommandEnd): Result<void, string> {
  switch (end.type) {
    case 'exited':
      return end.code === 0 ? ok(undefined) : err(`exit status ${end.code}`);
    case 'killed':
      return err(`signal: ${signalTexts[end.signal] ?? end.signal}`);
    case 'missing':
      return err(end.reason);
  }
}

/** What Go calls the signals that end a process, on Linux. */
const signalTexts: Partial<Record<NodeJS.Signals, string>> = {
  SIGABRT: 'aborted',
  SIGALRM: 'alarm clock',
  SIGBUS: 'bus error',
  SIGFPE: 'floating point exception',
  SIGHUP: 'hangup',
  SIGILL: 'illegal instruction',
  SIGINT: 'interrupt',
  SIGIO: 'I/O possible',
  SIGKILL: 'killed',
  SIGPIPE: 'broken pipe',
  SIGPROF: 'profiling timer expired',
  SIGPWR: 'power failure',
  SIGQUIT: 'quit',
  SIGSEGV: 'segmentation fault',
  SIGSTKFLT: 'stack fault',
  SIGSYS: 'bad system call',
  SIGTERM: 'terminated',
  SIGTRAP: 'trace/breakpoint trap',
  SIGUSR1: 'user defined signal 1',
  SIGUSR2: 'user defined signal 2',
  SIGVTALRM: 'virtual timer expired',
  SIGXCPU: 'CPU time limit exceeded',
  SIGXFSZ: 'file size limit exceeded',
};
