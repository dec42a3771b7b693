/** Takes lines out of the pane: to the clipboard, into a pager, or as the command that prints them. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { PaneHost } from '../pane.ts';
import { commandText } from '../source.ts';
import type { LogView } from './log-view.ts';
import { pagerCommand, runPager } from './pager.ts';
import type { Query } from './query.ts';

/** Copies the selection. If nothing is selected it selects the current line, so that people see what they are going to copy. */
export function copySelection(view: LogView, host: PaneHost, environment: EnvironmentVariables): void {
  if (!view.selection.isActive) {
    view.select();
    return;
  }
  const selected = view.selection.text();
  view.unselect();
  if (selected === null || selected.lines === 0) return;
  host.copy(selected.text);
  const lines = selected.lines === 1 ? '1 line' : `${selected.lines} lines`;
  const inTmux = (environment['TMUX'] ?? '') !== '';
  host.report(
    `${lines} copied${selected.isCut ? ', no more than 256 KiB' : ''}${inTmux ? '; tmux passes it on with: set -g set-clipboard on' : ''}`,
  );
}

/** Copies the command that prints the same lines. `named` are the words that it needs to mean the run. */
export function copyCommand(view: LogView, host: PaneHost, named: readonly string[]): void {
  const command = commandText({ words: wordsFor(view) }, named);
  host.copy(command);
  host.report(`copied: ${command}`);
}

export function openPager(view: LogView, host: PaneHost, environment: EnvironmentVariables, colour: boolean): void {
  const text = view.pagerText(colour);
  const show = async (closing: AbortSignal) => {
    const shown = await runPager(pagerCommand(environment, text.line), text.pieces, environment, closing);
    if (!shown.ok) host.report(shown.error);
  };
  host.handOver(show).catch((error: unknown) => host.report(`cannot open the pager: ${String(error)}`));
}

/** Returns the words after `clusterctl` that print the same lines: those of the processes that are shown, with the filter or else the search. */
function wordsFor({ lines, viewport }: LogView): readonly string[] {
  const { hidden, filter, search, processes } = lines;
  const names = processes.map(({ history }) => history.name);
  const shown = hidden.size === 0 ? [] : names.filter((name) => !hidden.has(name));
  const query = filter ?? search;
  const pattern = query === null ? '' : patternFor(query);
  return ['logs', ...(viewport.isFollowing ? ['-f'] : []), ...(pattern === '' ? [] : ['--grep', pattern]), ...shown];
}

/** Matches `=` after a name and the space before one, but also what must stay whole: escapes, and sets of characters in brackets. */
const joints = /\\.|\[(?:\\.|[^\\\]])*\]|(?<=[\w)\]}*+-])=| (?=[\w-]+=)/gsu;
/** What they may be in a line that is written as JSON. */
const asWritten: Readonly<Record<string, string>> = { '=': '(?:=|":"?)', ' ': '(?: |"?,")' };

/** Returns the pattern for a program that knows lines only as they were written. There, `a=1 b=2` may be `"a":1,"b":"2"`. */
function patternFor({ written, ignoreCase }: Query): string {
  const inAnyCaseIfWanted = (text: string) => (ignoreCase ? inAnyCase(text) : text);
  let pattern = '';
  let start = 0;
  for (const { 0: joint, index } of written.matchAll(joints)) {
    const replaced = asWritten[joint];
    if (replaced === undefined) continue;
    pattern += inAnyCaseIfWanted(written.slice(start, index)) + replaced;
    start = index + joint.length;
  }
  return pattern + inAnyCaseIfWanted(written.slice(start));
}

/** Makes a pattern of plain words match in any case, for a program without a flag for that. Other patterns stay as they are. */
function inAnyCase(pattern: string): string {
  if (!/^[\w .:=-]*$/.test(pattern)) return pattern;
  return pattern.replace(/[a-z]/gi, (letter) => `[${letter.toLowerCase()}${letter.toUpperCase()}]`);
}
