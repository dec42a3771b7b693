/** Opens the logger of a parsed command and logs everything that was collected before the member starts. */
import type { RootLogger } from '../log/logger.ts';
import { defaultLogConfig, type LogConfig, openLogger } from '../log/open.ts';
import type { SinkIo } from '../log/sink.ts';
import type { StartupLine } from './startup-line.ts';

export type Started =
  | { readonly type: 'logging'; readonly logger: RootLogger }
  /** The lines are written. End the process with this code. */
  | { readonly type: 'exit'; readonly exitCode: number };

/** Opens the logger of a command that is to run, and logs its lines. As in etcd, the process must exit if an output cannot be opened. */
export function startLogging(log: LogConfig, lines: readonly StartupLine[], standard?: SinkIo): Started {
  const opened = openLogger(log, standard);
  if (opened.ok) {
    writeLines(lines, log, opened.value, standard);
    return { type: 'logging', logger: opened.value };
  }
  const kept = lines.filter((line) => line.early || line.message === 'Running: ');
  const caller = 'config/startup.ts';
  const fields = { error: opened.error };
  const failure: StartupLine = { level: 'warn', message: 'failed to verify flags', fields, caller, early: true };
  return logAndExit({ exitCode: 1, log: null, lines: [...kept, failure] }, standard);
}

/** Logs the lines of an invalid command. */
export function logAndExit(
  command: {
    readonly exitCode: number;
    readonly log: LogConfig | null;
    readonly lines: readonly StartupLine[];
  },
  standard?: SinkIo,
): { readonly type: 'exit'; readonly exitCode: number } {
  const log = command.log ?? defaultLogConfig;
  const opened = openLogger(log, standard);
  const logger = opened.ok ? opened : openLogger(defaultLogConfig, standard);
  if (logger.ok) {
    writeLines(command.lines, log, logger.value, standard);
    logger.value.close();
  }
  return { type: 'exit', exitCode: command.exitCode };
}

function writeLines(lines: readonly StartupLine[], log: LogConfig, configured: RootLogger, standard?: SinkIo): void {
  const isDefault = log.format === 'json' && log.level === 'info' && log.outputs.join() === 'default';
  const early = isDefault ? null : openLogger(defaultLogConfig, standard);
  for (const line of lines) {
    const logger = line.early && early?.ok === true ? early.value : configured;
    const write = logger.at(line.caller);
    switch (line.level) {
      case 'info':
        write.info(line.message, line.fields);
        break;
      case 'warn':
        write.warn(line.message, line.fields);
        break;
      case 'fatal':
        write.fatal(line.message, line.fields);
        break;
    }
    if (line.early) logger.flush(); // keeps the order of lines when two loggers write to one descriptor
  }
  if (early?.ok === true) early.value.close();
}
