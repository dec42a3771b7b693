/** Finds out how other tools would read each line of a Procfile, and where that differs from how we read it. Pure. */
import { unreachable } from '../../base/assert.ts';
import { firstCommand } from './first-command.ts';
import { characters, type Line, lexProcfile, type Piece } from './lex.ts';
import { type Entry, noContinuation, parseProcfile } from './parse.ts';
import { type Reading, readAs, type Tool, type ToolReading, tools } from './tools.ts';

/** Something that some tools do differently. */
export interface Difference {
  /** The env file that has the line. Absent for the Procfile. */
  readonly file?: string;
  /** Counted from 1. */
  readonly line: number;
  /** In characters (code points), counted from 1. */
  readonly column: number;
  readonly code: string;
  readonly tools: readonly Tool[];
  /** A clause that is true for each of the tools. */
  readonly message: string;
  readonly hint: string;
}

export interface Portability {
  /** Keyed by tool. */
  readonly readings: ReadonlyMap<Tool, ToolReading>;
  /** In the order of the file. */
  readonly differences: readonly Difference[];
}

export interface Setting {
  /** The variables that env files set. foreman pastes them into commands. */
  readonly env: Readonly<Record<string, string>>;
  /** PORT of the first entry. */
  readonly basePort: number;
  /** The folder of the Procfile, or null if commands run in that folder. */
  readonly folder: string | null;
  /** The encoding of the file, or null if it is UTF-8. */
  readonly savedAs: string | null;
}

/** Reads the file as every tool does, and compares the results. */
export function comparePortability(text: string, setting: Setting): Portability {
  const { env, basePort } = setting;
  // Every tool but goreman takes the base port from an env file.
  const fromEnv = /^\d{1,5}$/.test(env['PORT'] ?? '') ? Number(env['PORT']) : basePort;
  const readings = new Map(tools.map((tool) => [tool, readAs(tool, text, tool === 'goreman' ? basePort : fromEnv)]));
  const running = new Map([...readings].filter(([, { lines }]) => lines.every((line) => line.type !== 'refused')));
  const raws = text.split('\n');
  const parsed = parseProcfile('', text);
  const entries = new Map(parsed.entries.map((entry) => [entry.line, entry]));
  const continued = new Set(
    parsed.problems.filter((problem) => problem.code === 'continued').map((problem) => problem.line),
  );
  const ofLines = lexProcfile(text).flatMap((line) => {
    const entry = entries.get(line.line) ?? null;
    const raw = raws[line.line - 1] ?? '';
    const all = [...lineDifferences(line, raw, entry, continued.has(line.line), readings)];
    if (line.type !== 'pair' || entry === null) return all;
    const runBy = (tool: Tool) => running.get(tool)?.lines[line.line - 1]?.type === 'entry';
    const port = basePort + portStep * entry.index;
    const details = [...commandDifferences(line, env), ...portDifferences(line, port, running)];
    return [...all, ...details.filter((detail) => detail.tools.every(runBy))].sort((a, b) => a.column - b.column);
  });
  const ofFile = [...fileDifferences(setting, parsed.entries[0]?.line ?? 1)];
  return { readings, differences: [...ofFile, ...ofLines].sort((a, b) => a.line - b.line) };
}

/** Yields differences that concern all entries. They are reported at the line of the first one. */
function* fileDifferences({ folder, savedAs }: Setting, line: number): Generator<Difference> {
  if (savedAs !== null) {
    const message = `the file cannot be read: it is saved as ${savedAs}`;
    yield { line, column: 1, code: 'encoding', tools, message, hint: 'save it as UTF-8 with line feeds' };
  }
  if (folder === null) return;
  const message = `commands run in ${folder}, not in the current folder`;
  const hint = `go there first: --basedir ${folder}`;
  yield { line, column: 1, code: 'folder', tools: ['foreman', 'forego', 'overmind', 'hivemind'], message, hint };
}

const portStep = 100;

type Readings = ReadonlyMap<Tool, ToolReading>;

/** Yields differences in how a line is parsed. */
function* lineDifferences(
  line: Line,
  raw: string,
  entry: Entry | null,
  isContinued: boolean,
  readings: Readings,
): Generator<Difference> {
  const isOursLost = line.type === 'pair' && entry === null;
  const isDuplicate = isOursLost || readings.values().some(({ lines }) => lines[line.line - 1]?.type === 'lost');
  const { column, code, hint } = isContinued ? continuedLine : causeOf(line, raw, isDuplicate);
  const groups = new Map<string, Tool[]>();
  for (const [tool, { lines }] of readings) {
    const message = verdict(tool, lines[line.line - 1] ?? { type: 'nothing' }, entry);
    if (message !== null) groups.set(message, [...(groups.get(message) ?? []), tool]);
  }
  for (const [message, group] of groups) yield { line: line.line, column, code, tools: group, message, hint };
}

/** Returns what the tool does with a line that is `entry` for us, or null if it does the same. */
function verdict(tool: Tool, reading: Reading, entry: Entry | null): string | null {
  switch (reading.type) {
    case 'refused':
      return 'the whole file is refused because of this line';
    case 'nothing':
      return entry === null ? null : 'this line is ignored';
    case 'lost':
      return entry === null ? null : `line ${reading.to} runs instead, which has the same name`;
    case 'entry':
      if (entry === null) return `${reading.name} runs anyway`;
      if (reading.name !== entry.name) return `its name is ${JSON.stringify(reading.name)}`;
      if (reading.command !== entry.command) return `its command is ${JSON.stringify(reading.command)}`;
      // The command is blank. goreman runs it as we do, and it succeeds at once.
      if (entry.command !== '' || tool === 'goreman') return null;
      return tool === 'foreman'
        ? 'it fails as an unknown command, and shutdown waits for it'
        : 'it exits at once, which stops all processes';
    default:
      return unreachable(reading);
  }
}

interface Cause {
  readonly column: number;
  readonly code: string;
  readonly hint: string;
}

const continuedLine: Cause = { column: 1, code: 'continued', hint: noContinuation };

/** Returns why tools disagree on a line, if they do, and what to do about it. */
function causeOf(line: Line, raw: string, isDuplicate: boolean): Cause {
  if (raw.startsWith('\ufeff'))
    return { column: 1, code: 'byte-order-mark', hint: 'save the file without a byte order mark' };
  switch (line.type) {
    case 'blank':
      return { column: 1, code: 'blank', hint: 'remove the blanks' };
    case 'comment':
      return { column: 1, code: 'comment', hint: 'begin the line with the #' };
    case 'text':
      return { column: line.text.column, code: 'no-colon', hint: 'an entry is `name: command`' };
    case 'pair':
      return causeOfPair(line, raw, isDuplicate);
    default:
      return unreachable(line);
  }
}

function causeOfPair({ name, command }: Extract<Line, { type: 'pair' }>, raw: string, isDuplicate: boolean): Cause {
  if (name.text === '') return { column: name.column, code: 'no-name', hint: 'an entry is `name: command`' };
  if (!/^[A-Za-z0-9_-]+$/.test(name.text)) {
    return { column: name.column, code: 'name', hint: 'name it with letters, digits, - and _ only' };
  }
  const afterName = name.column + characters(name.text);
  if (/^\s/.test(raw)) return { column: 1, code: 'indented', hint: 'begin the line with the name' };
  if (/^[^:]*\s:/.test(raw))
    return { column: afterName, code: 'blank-before-colon', hint: 'remove the space before the colon' };
  if (isDuplicate) return { column: name.column, code: 'duplicate', hint: 'give each entry its own name' };
  if (command.text === '')
    return { column: command.column, code: 'empty-command', hint: 'give it a command, or remove it' };
  const carriageReturn = command.text.indexOf('\r');
  if (carriageReturn >= 0) {
    const column = command.column + characters(command.text.slice(0, carriageReturn));
    return { column, code: 'carriage-return', hint: 'end lines with a line feed' };
  }
  return { column: afterName + 1, code: 'no-blank', hint: 'put a space after the colon' };
}

/** Yields differences in how a command is rewritten. */
function* commandDifferences(line: Extract<Line, { type: 'pair' }>, env: Setting['env']): Generator<Difference> {
  const { command } = line;
  const at = (offset: number) => ({
    line: line.line,
    column: command.column + characters(command.text.slice(0, offset)),
  });
  const { word, end, operator } = firstCommand(command.text);
  if (isNoProgram(word)) {
    const hint = "put it into a script, or into sh -c '…'";
    const message = `it does not run: exec is put before it, and ${word} is not a program`;
    yield { ...at(0), code: 'exec', tools: ['forego'], message, hint };
  } else if (operator === ';' || operator === '&&' || operator === '||') {
    const hint = "put the command into a script, or into sh -c '…'";
    const message = `nothing after the first \`${operator}\` runs: exec is put before the command`;
    yield { ...at(end), code: 'exec', tools: ['forego'], message, hint };
  }
  if (/(?<!\\)(?:\\\\)*\\$/.test(command.text)) {
    const message = 'the backslash at the end is dropped';
    yield { ...at(command.text.length - 1), code: 'backslash', tools: ['overmind'], message, hint: noContinuation };
  }
  for (const { offset, message } of pasted(command, env)) {
    const hint =
      'foreman puts the value into the text of the command before a shell sees it: rename the variable, or use a script';
    yield { ...at(offset), code: 'dollar', tools: ['foreman'], message, hint };
  }
}

/** Words that only a shell understands. `exec` finds no program of that name. */
const shellWords =
  'if while until for case function { ( ! trap cd export set unset . source eval exec exit read ulimit umask wait alias : shift readonly command type hash';

function isNoProgram(word: string): boolean {
  return shellWords.split(' ').includes(word) || /^[A-Za-z_]\w*=/.test(word);
}

/**
 * Yields the positions where foreman substitutes `$KEY` differently from a shell. Foreman ignores quotes, and matches a
 * key that is only a prefix of a longer name.
 */
function* pasted(
  command: Piece,
  env: Setting['env'],
): Generator<{ readonly offset: number; readonly message: string }> {
  const values: Record<string, string> = { ...env, PORT: '5000', PS: 'x' };
  const keys = Object.keys(values);
  const isQuoted = quotes(command.text);
  for (const { 0: written, 1: name = '', index } of command.text.matchAll(/\$([A-Za-z_]\w*)/g)) {
    const quoted = isQuoted(index);
    const key = keys.find((candidate) => name.startsWith(candidate));
    if (key === undefined) continue;
    if (key !== name) yield { offset: index, message: `${written} is read as $${key} and ${name.slice(key.length)}` };
    else if (quoted) yield { offset: index, message: `${written} is replaced although it is quoted` };
    else if (/[\\"'`$;&|<>()*?[\]~#]/.test(values[key] ?? '')) {
      yield { offset: index, message: `special characters in the value of ${written} reach the shell` };
    }
  }
}

/** Returns a predicate for whether an offset is in single quotes or after a backslash. Offsets must not decrease. */
function quotes(text: string): (offset: number) => boolean {
  let at = 0;
  let quote = '';
  return (offset) => {
    for (; at < offset; at++) {
      const character = text[at] ?? '';
      if (character === '\\' && quote !== "'") at++;
      else if (character === quote) quote = '';
      else if (quote === '' && (character === "'" || character === '"')) quote = character;
    }
    return at > offset || quote === "'";
  };
}

/** Yields differences in PORT, for commands that mention it. */
function* portDifferences(
  line: Extract<Line, { type: 'pair' }>,
  port: number,
  readings: Readings,
): Generator<Difference> {
  const mention = /\$\{?PORT\b/.exec(line.command.text);
  if (mention === null) return;
  const groups = new Map<number, Tool[]>();
  for (const [tool, { ports }] of readings) {
    const theirs = ports.get(line.line - 1);
    if (theirs !== undefined && theirs !== port) groups.set(theirs, [...(groups.get(theirs) ?? []), tool]);
  }
  const column = line.command.column + characters(line.command.text.slice(0, mention.index));
  for (const [theirs, group] of groups) {
    const hint = 'name the port in the command if it must be the same everywhere';
    const message = `PORT is ${theirs}, not ${port}`;
    yield { line: line.line, column, code: 'port', tools: group, message, hint };
  }
}
