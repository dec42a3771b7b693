/** Finds the first command of a shell line, as far as it matters to a tool that puts `exec` before the line. Pure. */

export interface FirstCommand {
  /** The first word as it is written, with its quotes and without expansion. Empty if there is none. */
  readonly word: string;
  /** Where the operator after the command begins, or the end of the line. */
  readonly end: number;
  /** The operator after the command. Null at the end of the line. */
  readonly operator: ';' | '&&' | '||' | '|' | '&' | null;
}

/** How deeply quotes and substitutions can be nested. What is nested more deeply counts as one piece up to the end of the line. */
const depthMax = 100;

/** Finds the command behind quotes, substitutions and redirections. Never fails, whatever is left open. */
export function firstCommand(line: string): FirstCommand {
  const start = line.length - line.trimStart().length;
  const [word = ''] = /^(?:[({]|[^\s;&|<>()]+)/.exec(line.slice(start)) ?? [];
  for (let at = start; at < line.length;) {
    const operator = operatorAt(line, at);
    if (operator !== null) {
      const isLast = /^\s*(?:#.*)?$/.test(line.slice(at + operator.length));
      return { word, end: at, operator: operator === ';' && isLast ? null : operator };
    }
    if (line[at] === '#' && (at === start || /\s/.test(line[at - 1] ?? ''))) break;
    at = pieceEnd(line, at, 0);
  }
  return { word, end: line.length, operator: null };
}

function operatorAt(line: string, at: number): Exclude<FirstCommand['operator'], null> | null {
  const two = line.slice(at, at + 2);
  if (two === '&&' || two === '||') return two;
  const one = line[at];
  // `2>&1` and `<&3` are redirections.
  if (one === '&') return /[<>]/.test(line[at - 1] ?? '') ? null : '&';
  // `>|` is one too.
  if (one === '|') return line[at - 1] === '>' ? null : '|';
  return one === ';' ? ';' : null;
}

/** Returns where the piece at `at` ends. A piece is a character, a quoted text or a substitution. */
function pieceEnd(line: string, at: number, depth: number): number {
  switch (line[at]) {
    case '\\':
      return at + 2;
    case "'":
      return after(line.indexOf("'", at + 1), line);
    case '"':
    case '`':
      return closing(line, at + 1, line[at] ?? '', depth);
    case '(':
      return closing(line, at + 1, ')', depth);
    case '$': {
      const next = line[at + 1];
      if (next === '(') return closing(line, at + 2, ')', depth);
      return next === '{' ? closing(line, at + 2, '}', depth) : at + 1;
    }
    default:
      return at + 1;
  }
}

/** Returns the position after the first `end` that is at or after `from` and not inside another piece. */
function closing(line: string, from: number, end: string, depth: number): number {
  if (depth === depthMax) return line.length;
  for (let at = from; at < line.length;) {
    if (line[at] === end) return at + 1;
    // An apostrophe quotes nothing inside double quotes.
    at = end === '"' && (line[at] === "'" || line[at] === '(') ? at + 1 : pieceEnd(line, at, depth + 1);
  }
  return line.length;
}

function after(at: number, line: string): number {
  return at < 0 ? line.length : at + 1;
}
