/** Finds the error message and the stack frames in the last output of a crashed program. Pure. */
import { isWithin } from '../../../base/paths.ts';

/** A stack trace that is followed by more lines than this did not end the program. */
const trailerLinesMax = 10;

const goFrame = /^\t.*\.(?:go|s):\d+/;
const pythonFrame = /^ {2}File ".*", line \d+/;
const pythonHeader = 'Traceback (most recent call last):';
const exceptionLine = /^(?:\w+\.)*(?:[A-Z]\w*(?::(?: |$)|(?<=Error|Exception|Interrupt|Exit)$)|\w+\.\w+: )/;
/** Python prints this, and a blank line, above the trace of an exception that has a cause. */
const pythonChain = /^(?:During handling of the above exception|The above exception was the direct cause)/;
/** Python draws a margin beside the traces of an ExceptionGroup, and a rule between them. */
const groupFrame = /^ +\| {3}File ".*", line \d+/;
const groupMargin = /^ +(?:\| ?|\+[-+]+.*)/;
/** Of Node, Rust, Ruby, .NET and the JVM. */
const indentedFrame = /^\s+(?:at|from) \S/;
/** A frame as `backtrace_symbols()` or a debugger prints it. */
const nativeFrame = /\[0x[\da-f]+\]$|^\s*#\d+ +0x[\da-f]+ /;
/** The file of a frame: quoted in Python, and otherwise followed by its line. */
const framePath =
  /File "(.*)", line \d|(?:\(|\b(?:at|from) (?:async )?(?![^(]*\(.*:\d)|^\t(?!at |from ))(?:file:\/\/)?([^()]+?):\d/;
/** The runtime's own modules, and the folders into which package managers install. */
const foreignPath = /^(?:node:|<)|(?:^|\/)(?:node_modules|site-packages|dist-packages|vendor)\//;
/** A frame of the JVM has no path. That of a library ends with its jar, if the logger tells, and that of the JDK begins with its module. */
const foreignJvmFrame = /\[[^\]]*\.jar\b|\bat (?:java|jdk)\.[\w.]+\//;
/** The last line of a crash of Node. */
const nodeVersion = /^Node\.js v\d/;
/** Two frames of one trace have at most this many lines between them, except in Python. */
const frameGapMax = 2;

export const errorWord =
  /error|exception|fatal|panic|fail|refused|reset|closed|lost|time.?out|timed out|unavailable|terminat/i;

/** Recognizes the stack traces of Node, Go, Rust, Python, Ruby, .NET and the JVM. */
export function crashErrorOf(output: readonly string[]): string | undefined {
  const lines = withoutMargins(output);
  const nearEnd = (pattern: RegExp) =>
    lines.findLastIndex((line, at) => at >= lines.length - trailerLinesMax && pattern.test(line));
  const node = nearEnd(nodeVersion);
  if (node >= 0) return withWrappedError(nodeErrorOf(lines.slice(0, node)), lines);
  if (nearEnd(goFrame) >= 0) return lines.findLast((line) => /^(?:panic|fatal error): /.test(line));
  const rust = nearEnd(/^thread .* panicked at .*:$/);
  if (rust >= 0) return lines.slice(rust, rust + 2).join(' ');
  const python = pythonExceptionAt(lines);
  if (python >= 0 && python > lines.length - trailerLinesMax) return withLastLine(lines[python], lines);
  const frame = nearEnd(indentedFrame);
  return frame < 0
    ? undefined
    : withWrappedError(withLastLine(lines.slice(0, frame).findLast(isUnindented), lines), lines);
}

/** Returns the indexes of the frames in the trace that has ended the program, the innermost first. */
export function crashFramesOf(output: readonly string[]): readonly number[] {
  const lines = withoutMargins(output);
  const traces: number[][] = [];
  for (const [at, line] of lines.entries()) {
    if (![goFrame, pythonFrame, indentedFrame, nativeFrame].some((frame) => frame.test(line))) continue;
    const trace = traces.at(-1);
    if (trace !== undefined && continuesTrace(line, lines.slice((trace.at(-1) ?? 0) + 1, at))) trace.push(at);
    else traces.push([at]);
  }
  const last = traces.at(-1) ?? [];
  const end = last.at(-1) ?? 0;
  const error = crashErrorOf(lines);
  if (error === undefined) return end >= lines.length - trailerLinesMax ? last : [];
  if (pythonFrame.test(lines[end] ?? '')) return last.toReversed();

  // Earlier traces are of handled errors, and later traces of other threads.
  const errorAt = lines.findLastIndex((line) => line.trim() !== '' && error.startsWith(line));
  return traces.map((trace) => trace.filter((at) => at > errorAt)).find(({ length }) => length > 0) ?? [];
}

/** Returns the innermost frame of the last trace that is in the project's own code. `project` is the working folder. */
export function projectFrameOf(output: readonly string[], project: string): string | undefined {
  const lines = withoutMargins(output);
  return crashFramesOf(lines)
    .flatMap((at) => lines[at] ?? [])
    .find((frame) => {
      const [, quoted, plain] = framePath.exec(frame) ?? [];
      const path = quoted ?? plain ?? '<unknown>';
      const isOwn = !path.startsWith('/') || isWithin(project, path);
      return (
        isOwn &&
        !foreignJvmFrame.test(frame) &&
        !foreignPath.test(path.startsWith('/') ? path.slice(project.length) : path)
      );
    });
}

/** Returns the lines up to the end of their last trace, as if the program had ended there. Empty without a trace. */
export function untilLastTrace(output: readonly string[]): readonly string[] {
  const lines = withoutMargins(output);
  const last = lines.findLastIndex((line) => [goFrame, pythonFrame, indentedFrame].some((frame) => frame.test(line)));
  const nodeEnd = lines.findLastIndex((line) => nodeVersion.test(line));
  if (last >= 0 && nodeEnd > last) return lines.slice(0, nodeEnd + 1);
  if (!pythonFrame.test(lines[last] ?? '')) return lines.slice(0, last + 1);
  return lines.slice(0, pythonExceptionAt(lines) + 1);
}

/** Returns the file watcher that reports in this output that its program has crashed, or null. */
export function watcherReportingCrash(output: string): string | null {
  const text = output.replace(/\p{Cc}\[[\d;]*m/gu, '');
  if (/^Failed running '.+'(?:\. Waiting for file changes.*)?$/m.test(text)) return 'node --watch';
  return /^\[nodemon\] app crashed - waiting/m.test(text) ? 'nodemon' : null;
}

/** Makes plain traces of those of an ExceptionGroup, so that the last task's exception counts. Keeps the indexes of the lines. */
function withoutMargins(output: readonly string[]): readonly string[] {
  const lines = withoutWrapping(output);
  const first = lines.findIndex((line) => groupFrame.test(line));
  return first < 0 ? lines : lines.map((line, at) => (at < first ? line : line.replace(groupMargin, '')));
}

/**
 * Makes plain traces of those that a console has indented and wrapped, as `fastapi dev` does. A wrapped line continues in the trace's first
 * column, where otherwise only an exception begins. Keeps the indexes of the lines, and leaves the continuations empty.
 */
function withoutWrapping(output: readonly string[]): readonly string[] {
  const lines = [...output];
  /** The indentation of the current trace, and the index of its last whole line. */
  let [margin, last] = ['', 0];
  for (const [at, line] of output.entries()) {
    const indentation = ' '.repeat(Math.max(0, line.indexOf(pythonHeader)));
    const begins = indentation !== '' && output[at + 1]?.startsWith(`${indentation}  File`) === true;
    if (begins) margin = indentation;
    else if (!line.startsWith(margin) && line.trim() !== '') margin = '';
    if (margin === '') continue;
    const [text, before] = [line.slice(margin.length).trimEnd(), lines[last] ?? ''];
    const isException = /^\s/.test(before) && exceptionLine.test(text);
    const continues = !begins && /^\S/.test(text) && before !== '' && !isException;
    lines[at] = continues ? '' : text;
    if (continues) lines[last] = before + (/^ {2}File "[^"]*$/.test(before) ? '' : ' ') + text;
    else last = at;
  }
  return lines;
}

/** `between` has the lines since the previous frame. Python quotes a whole statement, and a cause belongs to the trace. */
function continuesTrace(frame: string, between: readonly string[]): boolean {
  if (pythonFrame.test(frame)) return !between.some(isUnindented) || pythonChain.test(between.at(-3) ?? '');
  return between.length <= (nativeFrame.test(frame) ? 0 : frameGapMax);
}

/** Python prints the exception below its trace. Returns the index of the last one, or -1. */
function pythonExceptionAt(lines: readonly string[]): number {
  const frame = lines.findLastIndex((line) => pythonFrame.test(line));
  return frame < 0 ? -1 : lines.findIndex((line, at) => at > frame && isUnindented(line));
}

/** Node prints the source line with a caret below it, and then the thrown value with all its fields. */
function nodeErrorOf(lines: readonly string[]): string | undefined {
  const caret = lines.findLastIndex((line) => /^\s*\^+\s*$/.test(line));
  if (caret < 0) return lines.findLast((line) => /^\w*(?:Error|Exception)\b/i.test(line));
  const [first, ...rest] = lines.slice(caret + 1).filter((line) => line.trim() !== '');
  return first === '{' ? [first, ...rest.slice(0, 3).map((line) => line.trim())].join(' ') : first;
}

/** An error of Node without a message, such as an AggregateError, says nothing. The first error among its fields does. */
function withWrappedError(error: string | undefined, lines: readonly string[]): string | undefined {
  if (error === undefined || !/^\w+(?: \[\w+\])?(?:: *)?$/.test(error)) return error;
  const fields = lines.slice(lines.lastIndexOf(error) + 1);
  const [wrapped] = fields.flatMap(
    (line) => /^ +(?:[\w[\]]+: )?(\w*[Ee]rror(?: \[\w+\])?: [^\s'].*)/.exec(line)?.[1] ?? [],
  );
  return wrapped === undefined ? error : `${error} / ${wrapped}`;
}

/** The program may have handled this error, and exited for the reason in its last line. */
function withLastLine(error: string | undefined, lines: readonly string[]): string | undefined {
  const last = lines.findLast(isUnindented);
  return error === undefined || last === error ? error : `${error} / ${last}`;
}

function isUnindented(line: string): boolean {
  return /^[^\s}]/.test(line);
}
