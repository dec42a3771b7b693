/** Turns the text of a Procfile into entries, collecting every problem instead of stopping at the first. */

import { type Problem, severityOf } from '../../base/files/problem.ts';
import { findUndecoded } from '../../base/text/decode-text.ts';
import { characters, type Line, lexProcfile, type Piece } from './lex.ts';

const rewrite = 'write a line `name: command` for each process into a Procfile';

/** What to do with a file that has this key at its top. */
const adviceByKey: ReadonlyMap<string, string> = new Map([
  ['procs', rewrite], // mprocs
  ['services', rewrite], // docker compose
  ['apps', rewrite], // pm2
  ['processes', `${rewrite}; a clusterctl.yaml is named with --config`], // also process-compose
  ['steps', 'a scenario runs with clusterctl chaos run'],
]);

/** One process as the Procfile declares it. */
export interface Entry {
  readonly name: string;
  /** The command line for `/bin/sh -c`. The command may be empty, which succeeds at once. */
  readonly command: string;
  /**
   * The position among all entries of the file, from 0. Ports and colours follow the position, so they stay the same
   * when only some entries run. A duplicate takes a position too, as in goreman.
   */
  readonly index: number;
  readonly line: number;
}

export interface Procfile {
  readonly file: string;
  /** Names are unique. If two entries have the same name, the first counts, as in goreman. */
  readonly entries: readonly Entry[];
  readonly problems: readonly Problem[];
}

/** Parses goreman's grammar. Never throws on user input. */
export function parseProcfile(file: string, text: string): Procfile {
  const entries: Entry[] = [];
  const problems: Problem[] = [];
  const firstLines = new Map<string, number>();
  let index = 0;
  let before: Before | null = null;

  const lines = lexProcfile(text);
  const yaml = yamlProblem(file, lines);
  if (yaml !== null) return { file, entries, problems: [yaml] };
  for (const line of lines) {
    const report = (severity: Problem['severity'], column: number, code: string, message: string, hint?: string) =>
      problems.push({
        file,
        line: line.line,
        column,
        ...severityOf(severity, 'procfile-line'),
        code,
        message,
        ...(hint !== undefined && { hint }),
      });
    if (line.type === 'blank') before = null;
    if (line.type === 'blank' || line.type === 'comment') continue;
    const isRest = continues(line, before);
    const { text: end } = line.type === 'pair' ? line.command : line.text;
    const column: number = line.type === 'pair' && !isRest ? line.name.column : (before?.column ?? Number.NaN);
    before = { end, column };

    if (line.type === 'pair' && (isRest || isColonOfCommand(line))) {
      index++; // goreman counts the line as an entry, so later entries keep their ports
      if (isRest)
        report('warning', line.name.column, 'continued', 'ignored: continuation of the previous line', noContinuation);
      else
        report(
          'warning',
          line.name.column,
          'continued',
          'ignored: no `:` after a name',
          `${entryForm}; ${noContinuation}`,
        );
      continue;
    }
    for (const defect of undecodable(line)) report('error', defect.column, defect.code, defect.message, defect.hint);
    if (line.type === 'text') {
      report(
        'warning',
        line.text.column,
        'no-colon',
        'ignored: no `:` after a name',
        isRest ? noContinuation : entryForm,
      );
      continue;
    }

    const { name, command } = line;
    if (name.text === '') {
      report('warning', name.column, 'no-name', 'ignored: no name before the `:`', entryForm);
      continue;
    }
    if (looksLikeCommand(name))
      report('warning', name.column, 'odd-name', 'the name of this entry looks like part of a command', noContinuation);
    const position = index++;
    const first = firstLines.get(name.text);
    if (first !== undefined) {
      const message = `ignored: there is an entry ${name.text} at line ${first} already`;
      report('warning', name.column, 'duplicate', message, 'give each entry its own name');
      continue;
    }
    firstLines.set(name.text, line.line);
    if (command.text === '') report('warning', command.column, 'empty-command', `${name.text} has no command`);
    entries.push({ name: name.text, command: command.text, index: position, line: line.line });
  }
  return { file, entries, problems };
}

export const noContinuation = 'a Procfile has no continuation lines: put the command on one line, or in a script';

const entryForm = 'an entry is `name: command`';

type Pair = Extract<Line, { type: 'pair' }>;

/** The line before, apart from comments. */
interface Before {
  /** The line's text after the colon, or all of the text if the line has no colon. */
  readonly end: string;
  /** Where the name of the line's entry begins. NaN if the line belongs to no entry. */
  readonly column: number;
}

/** Whether this line is the rest of a wrapped command. False if the line begins like an entry. */
function continues(line: Extract<Line, { type: 'pair' | 'text' }>, before: Before | null): boolean {
  if (before === null) return false;
  const hasBackslash = before.end.endsWith('\\');
  const isOpen = hasBackslash || /(?:&&|\|)$/.test(before.end);
  const first = line.type === 'pair' ? line.name : line.text;
  const isIndented = first.column > before.column;
  if (line.type === 'text') return isOpen || isIndented || first.text.startsWith('-');
  const isUrl = line.command.text.startsWith('//');
  if (hasBackslash) return first.column > 1 || !/^\w[\w.-]*$/.test(first.text) || isUrl;
  if (isOpen && isIndented) return true;
  return (isOpen || isIndented || /^-\S*\s/.test(first.text)) && (looksLikeCommand(first) || isUrl);
}

function looksLikeCommand({ text }: Piece): boolean {
  return /^-|\s/.test(text);
}

/** Whether the colon stands in the middle of a word of a command, as in `web npm run build:css`. */
function isColonOfCommand({ name, command }: Pair): boolean {
  return looksLikeCommand(name) && command.text !== '' && command.column === name.column + characters(name.text) + 1;
}

type Defect = Pick<Problem, 'column' | 'code' | 'message' | 'hint'>;

/** Yields a problem for text that a shell cannot take, or that cannot be printed as a name. */
function* undecodable(line: Extract<Line, { type: 'pair' | 'text' }>): Generator<Defect> {
  const pieces = line.type === 'pair' ? [line.name, line.command] : [line.text];
  for (const piece of pieces) {
    const nul = columnOf(piece, /\0/);
    if (nul > 0) {
      const hint = 'is this a Procfile?';
      yield { column: nul, code: 'nul', message: 'a command cannot contain a NUL byte', hint };
    }
    const undecoded = findUndecoded(piece.text);
    if (undecoded !== null) {
      const { at, message, hint } = undecoded;
      yield { column: piece.column + characters(piece.text.slice(0, at)), code: 'encoding', message, hint };
    }
  }
  if (line.type !== 'pair') return;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point.
  const control = columnOf(line.name, /[\x01-\x1f\x7f-\x9f]/);
  if (control > 0) yield { column: control, code: 'control', message: 'a name cannot contain a control character' };
}

function columnOf(piece: Piece, pattern: RegExp): number {
  const at = piece.text.search(pattern);
  return at < 0 ? 0 : piece.column + characters(piece.text.slice(0, at));
}

/**
 * Recognizes YAML that was named in place of a Procfile. Every `key: value` in such a file would be run as a command.
 * Returns the error if a key has nested content, and either the key or the name of the file is typical of YAML. A flat
 * list of `name: command` is a Procfile, whatever the file is called.
 */
function yamlProblem(file: string, lines: readonly Line[]): Problem | null {
  const written = lines.filter((line) => line.type === 'pair' || line.type === 'text');
  const nesting = written.flatMap((line, at) => {
    if (line.type !== 'pair') return [];
    const next = written[at + 1];
    const below = next?.type === 'pair' ? next.name : next?.text;
    const isBlock = below !== undefined && (below.column > line.name.column || below.text.startsWith('- '));
    const isNested = line.command.text === '' ? isBlock : /^(?:\{(?:$|\s*"?[\w-]+"?:)|\[$)/.test(line.command.text);
    return isNested ? [line] : [];
  });
  const known = nesting.find(({ name }) => adviceByKey.has(name.text));
  const found = known ?? (/\.(?:ya?ml|json)$/i.test(file) ? nesting[0] : undefined);
  if (found === undefined) return null;
  const hint = adviceByKey.get(found.name.text) ?? rewrite;
  const message = `this is ${/\.json$/i.test(file) ? 'JSON' : 'YAML'}, not a Procfile`;
  return { file, line: found.line, column: found.name.column, severity: 'error', code: 'yaml', message, hint };
}
