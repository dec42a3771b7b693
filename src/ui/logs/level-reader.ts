/**
 * Gives each line of one output stream its level. A line may state one, or continue the line before it, as a stack
 * trace does. An exception that no logger has announced is an error, and so is a line that reports one in words.
 * Pure but for Buffer.
 */
import type { Level } from './level.ts';
import { prefixLengthMax, sourcePrefix } from './source-prefix.ts';
import { headOf, recordLevel, textLevel } from './stated-level.ts';
import { deniesError, reportsError } from './worded-error.ts';

/** A line that arrives later than this continues nothing. */
const continuationMsMax = 1_000;
/** Further sources in one stream share a reader. */
const sourcesMax = 100;

/** The first line of an uncaught exception: of Node, the JVM, Go and its HTTP server, Ruby, and Rails. */
const uncaught =
  /^(?:\W{0,6}(?:Uncaught )?(?:[A-Z]\w*)?(?:Error|Exception)(?: \[\w+\])?(?:: |$)|Exception in thread |fatal error: |\S+ \S+ http: panic serving |\S+:\d+:in [`'].*?': |[A-Z][\w:]+ \(.*\):$| {2}\+ Exception Group Traceback )/;
/** `console.error('Failed:', error)` prints the exception after the text. */
const labelledError = /: (?:[A-Z]\w*)?Error(?: \[\w+\])?: /;
/** Node prints the place of an uncaught exception, the line of source, a caret, an empty line, and the exception. */
const nodePlace = /^(?:\/|file:|node:)[^\t]*[^\d:]:\d+$/;
const nodeSourceLines = 4;
/** The warnings of Node and Python. */
const runtimeWarning = /^(?:\(node:\d+\) (?:\[\w+\] )?|\S+:\d+: )\w*Warning: /;
/** These begin a trace that a logger may have appended to its line: in Python, on the JVM, and in Go. */
const traceStart = /^(?:Traceback \(most recent|(?:[a-z]\w*\.)+[A-Z][\w$]*(?::|$)|goroutine \d+ .*:$)/;
/** Only an uncaught exception of Python has passed through the outermost frame. */
const outermostFrame = /^ {2}File ".*, in (?:<module>|_run_module_as_main)$/;
const indented = /^(?:\t| {2})/;
const frame = /^\s+at \S/;
/** The lines of a trace that are not indented, such as the functions of Go and the frames of Ruby. */
const unindentedPart =
  /^(?:\s*$|[}\]]|[Cc]aused by|created by |> File "|During handling of |The above exception |\[signal |Node\.js v|\S+:\d+:in [`']|[\w./*()[\]-]+\(.*\)$|[\w/-]+(?:\.[\w/*()-]+)+$)/;

export class LevelReader {
  /** The level and the time of the line before. */
  #level: Level = 'none';
  #timeMs = 0;
  /** Whether the line before was part of a trace. In one of Python, the first line that is not indented is the exception. */
  #trace: 'none' | 'python' | 'other' = 'none';
  #sourceLinesLeft = 0;
  /** The indentation of a line that has reported an error in words. Only lines that are indented further continue it. */
  #wordedIndent = 0;
  /** The readers of the lines behind each prefix, because the traces of several sources may interleave. */
  readonly #sources = new Map<string, LevelReader>();

  /** Takes the next line, without its newline. Lines that were read together have the same `timeMs`. */
  next(bytes: Buffer, from: number, to: number, timeMs: number): Level {
    const isRecord = bytes[from] === 0x7b;
    const prefix = isRecord ? '' : sourcePrefix(bytes.toString('latin1', from, Math.min(to, from + prefixLengthMax)));
    return (prefix === '' ? this : this.#readerOf(prefix)).#read(bytes, from + prefix.length, to, timeMs);
  }

  #readerOf(prefix: string): LevelReader {
    if (!this.#sources.has(prefix) && this.#sources.size < sourcesMax) this.#sources.set(prefix, new LevelReader());
    return this.#sources.get(prefix) ?? this;
  }

  #read(bytes: Buffer, from: number, to: number, timeMs: number): Level {
    const gapMs = Math.abs(timeMs - this.#timeMs);
    this.#timeMs = timeMs;
    if (gapMs > continuationMsMax) this.#begin('none', 'none');
    const level = recordLevel(bytes, from, to);
    return level === 'none' ? this.#text(headOf(bytes, from, to), gapMs) : this.#begin(level, 'none');
  }

  #text(head: string, gapMs: number): Level {
    if (this.#sourceLinesLeft > 0) {
      this.#sourceLinesLeft--;
      return this.#level;
    }
    const isIndented = indented.test(head);
    if (this.#trace === 'python') {
      if (outermostFrame.test(head)) this.#level = 'error';
      if (!isIndented && head !== '' && !head.startsWith('> ')) this.#trace = 'other';
      return this.#level;
    }
    if (this.#wordedIndent > 0 && indentOf(head) <= this.#wordedIndent) this.#begin('none', 'none');
    const isSerious = this.#level === 'warn' || this.#level === 'error';
    if (isIndented && (isSerious || this.#trace !== 'none')) return this.#level;
    if (deniesError(head)) return isIndented ? this.#level : this.#begin('none', 'none');
    const stated = textLevel(head);
    if (stated !== 'none') return this.#begin(stated, 'none');
    if (traceStart.test(head)) {
      // A logger writes its line and the trace at once. After a line of level info, a crash is more likely.
      const isAppended = (isSerious || this.#level === 'debug') && (gapMs === 0 || this.#trace !== 'none');
      return this.#begin(isAppended ? this.#level : 'error', head.startsWith('T') ? 'python' : 'other');
    }
    if (uncaught.test(head) || labelledError.test(head)) return this.#begin('error', 'other');
    if (nodePlace.test(head)) {
      this.#begin('error', 'other');
      this.#sourceLinesLeft = nodeSourceLines;
      return 'error';
    }
    if (runtimeWarning.test(head)) return this.#begin('warn', 'none');
    if (this.#level === 'none' && frame.test(head)) return this.#begin('error', 'other');
    const continues = isIndented || ((isSerious || this.#trace !== 'none') && unindentedPart.test(head));
    if (continues && this.#level !== 'none') return this.#level;
    if (!reportsError(head)) return this.#begin('none', 'none');
    this.#begin('error', 'none');
    this.#wordedIndent = indentOf(head);
    return 'error';
  }

  #begin(level: Level, trace: 'none' | 'python' | 'other'): Level {
    this.#level = level;
    this.#trace = trace;
    this.#sourceLinesLeft = 0;
    this.#wordedIndent = 0;
    return level;
  }
}

function indentOf(line: string): number {
  return line.length - line.trimStart().length;
}
