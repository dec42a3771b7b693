/** Opens the outputs that --log-outputs names. */
import { openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { errnoText } from '../../base/go/errno.ts';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { createLogger, type RootLogger } from './logger.ts';
import type { Level, LogFormat } from './record.ts';
import { RotatingSink } from './rotating-sink.ts';
import type { RotationConfig } from './rotation-config.ts';
import { DescriptorSink, type Sink, type SinkIo } from './sink.ts';

export interface LogConfig {
  readonly level: Level;
  readonly format: LogFormat;
  /** Each is 'default', 'stderr', 'stdout', 'systemd/journal' or the path of a file to append to. 'default' and the journal mean stderr. */
  readonly outputs: readonly string[];
  /** Present if the file among the outputs is rotated. */
  readonly rotation?: RotationConfig;
}

export const defaultLogConfig: LogConfig = { level: 'info', format: 'json', outputs: ['default'] };

/**
 * Opens a logger that writes to every output once. If '/dev/null' is one of them, nothing is logged at all. The error is etcd's text for
 * a file that cannot be opened. `standard` takes the place of the process's standard output and error.
 */
export function openLogger(config: LogConfig, standard?: SinkIo): Result<RootLogger, string> {
  const sinks = new Map<string, Sink>();
  const outputs = config.outputs.includes('/dev/null') ? [] : config.outputs;
  for (const output of outputs) {
    switch (output) {
      case 'default':
      case 'stderr':
      case 'systemd/journal': // systemd connects stderr to the journal
        sinks.set('stderr', new DescriptorSink(2, false, standard));
        break;
      case 'stdout':
        sinks.set('stdout', new DescriptorSink(1, false, standard));
        break;
      default: {
        if (sinks.has(output)) break;
        const opened = openFile(output, config.rotation);
        if (!opened.ok) {
          for (const sink of sinks.values()) sink.close();
          return opened;
        }
        sinks.set(output, opened.value);
      }
    }
  }
  const all = [...sinks.values()];
  const { level, format } = config;
  const logger = createLogger({ level, format, sinks: all, nowUs: wallClockUs() });
  const flushAtExit = (): void => logger.flush();
  process.on('exit', flushAtExit);
  const close = (): void => {
    process.off('exit', flushAtExit);
    for (const sink of all) sink.close();
  };
  return ok(Object.assign(logger, { close }));
}

function openFile(output: string, rotation: RotationConfig | undefined): Result<Sink, string> {
  try {
    const path = output.startsWith('file://') ? fileURLToPath(output) : output;
    if (rotation !== undefined) return ok(new RotatingSink(path, rotation, Date.now));
    return ok(new DescriptorSink(openSync(path, 'a', 0o666), true));
  } catch (error) {
    return err(`open sink ${goQuote(output)}: open ${output}: ${errnoText(error)}`);
  }
}

/** The monotonic clock is set to the wall clock again when the two differ by more than this. */
const strayMaxMs = 5;

/**
 * Returns a clock in microseconds. Date.now counts whole milliseconds only, so the finer digits come from the monotonic clock. Jumps of
 * the wall clock are followed.
 */
function wallClockUs(): () => number {
  let offsetMs = Date.now() - performance.now();
  return () => {
    const fine = performance.now();
    const wall = Date.now();
    if (Math.abs(offsetMs + fine - wall) > strayMaxMs) offsetMs = wall - fine;
    return Math.floor((offsetMs + fine) * 1000);
  };
}
