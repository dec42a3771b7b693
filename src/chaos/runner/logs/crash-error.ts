/** Finds the error message in the last output of a crashed program. Pure. */

/** A stack trace that is followed by more lines than this did not end the program. */
const trailerLinesMax = 10;

/** Recognizes the stack traces of Node, Go, Rust, Python, Ruby, .NET and the JVM. */
export function crashErrorOf(lines: readonly string[]): string | undefined {
  const nearEnd = (pattern: RegExp) =>
    lines.findLastIndex((line, at) => at >= lines.length - trailerLinesMax && pattern.test(line));
  const node = nearEnd(/^Node\.js v\d/);
  if (node >= 0) return nodeErrorOf(lines.slice(0, node));
  if (nearEnd(/^\t.*\.(?:go|s):\d+/) >= 0) return lines.findLast((line) => /^(?:panic|fatal error): /.test(line));
  const rust = nearEnd(/^thread .* panicked at .*:$/);
  if (rust >= 0) return lines.slice(rust, rust + 2).join(' ');
  const python = nearEnd(/^ {2}File ".*", line \d+/);
  if (python >= 0) return withLastLine(lines.slice(python).find(isUnindented), lines);
  const frame = nearEnd(/^\s+(?:at|from) \S/);
  return frame < 0 ? undefined : withLastLine(lines.slice(0, frame).findLast(isUnindented), lines);
}

/** Returns the file watcher that reports in this output that its program has crashed, or null. */
export function watcherReportingCrash(output: string): string | null {
  const text = output.replace(/\p{Cc}\[[\d;]*m/gu, '');
  if (/^Failed running '.+'(?:\. Waiting for file changes.*)?$/m.test(text)) return 'node --watch';
  return /^\[nodemon\] app crashed - waiting/m.test(text) ? 'nodemon' : null;
}

/** Node prints the source line with a caret below it, and then the thrown value with all its fields. */
function nodeErrorOf(lines: readonly string[]): string | undefined {
  const caret = lines.findLastIndex((line) => /^\s*\^+\s*$/.test(line));
  if (caret < 0) return lines.findLast((line) => /^\w*(?:Error|Exception)\b/i.test(line));
  const [first, ...rest] = lines.slice(caret + 1).filter((line) => line.trim() !== '');
  return first === '{' ? [first, ...rest.slice(0, 3).map((line) => line.trim())].join(' ') : first;
}

/** The program may have handled this error, and exited for the reason in its last line. */
function withLastLine(error: string | undefined, lines: readonly string[]): string | undefined {
  const last = lines.findLast(isUnindented);
  return error === undefined || last === error ? error : `${error} / ${last}`;
}

function isUnindented(line: string): boolean {
  return /^[^\s}]/.test(line);
}
