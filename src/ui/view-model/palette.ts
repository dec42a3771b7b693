/** The palette offers everything that can be done, and finds it by a few of its letters. Pure. */

import { parseFault } from '../../faults/planning/parse.ts';
import { type FaultCommand, faultKinds, verbCalled } from '../../faults/table.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { Binding } from '../input/bindings.ts';
import { type Keymap, keyText } from '../input/keymap.ts';
import { commandText } from '../source.ts';
import { allChoices, type Choice } from './actions.ts';
import { printable } from './line.ts';
import { membershipChoices } from './membership-actions.ts';
import { isOffered } from './offers.ts';
import { allRelayChoices } from './relay-actions.ts';

export type PaletteItem =
  | { readonly type: 'choice'; readonly label: string; readonly hint: string; readonly choice: Choice }
  | { readonly type: 'binding'; readonly label: string; readonly hint: string; readonly binding: Binding }
  /** Selects the process, and shows its log lines. */
  | { readonly type: 'process'; readonly label: string; readonly hint: string; readonly name: string };

const asTyped = 'As typed';
/** Fewer letters begin too many verbs. */
const verbLettersMin = 3;

/** What the palette offers besides actions on the run. */
const offered: readonly Binding[] = [
  'load',
  'freeze',
  'overview',
  'leadership',
  'links',
  'logs',
  'zoom',
  'closer',
  'wider',
  'live',
  'first',
  'copy',
  'theme',
  'help',
  'redraw',
  'suspend',
  'quit',
];

/** Returns the items that match, the best first. */
export function paletteItems(query: string, observation: Observation, keymap: Keymap): readonly PaletteItem[] {
  const choices = [...allChoices(observation), ...membershipChoices(observation), ...allRelayChoices(observation)].map(
    (choice): PaletteItem => {
      return { type: 'choice', label: choice.label, hint: commandText(choice.action), choice };
    },
  );
  const bindings = offered
    .filter((binding) => isOffered(binding, observation))
    .map((binding): PaletteItem => {
      return {
        type: 'binding',
        label: keymap.describe(binding).help,
        hint: keymap.keysOf(binding).map(keyText).join(' '),
        binding,
      };
    });
  const processes = observation.processes.map(
    ({ name }): PaletteItem => ({ type: 'process', label: `Go to ${printable(name)}`, hint: '', name }),
  );
  const matches = fuzzyFilter(query, [...choices, ...bindings, ...processes], (item) => `${item.label} ${item.hint}`);
  const typedName = query.trim().toLowerCase();
  const rankOf = (item: PaletteItem) => {
    const name = item.type === 'process' && typedName !== '' ? item.name.toLowerCase() : null;
    if (name === typedName) return 0;
    if (isNamedBy(query, item)) return item.label.toLowerCase().startsWith(`${typedName} `) ? 1 : 2;
    return name?.startsWith(typedName) === true ? 3 : 4;
  };
  const found = matches
    .map((item) => ({ item, rank: rankOf(item) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
  const typed = typedFault(query);
  return typed === null ? found : [typed, ...found.filter((item) => item.hint !== typed.hint)];
}

/**
 * Returns the index of the item that Enter chooses before the user has moved, or -1 for none. An item that acts on the
 * run without a question is preselected only if the query names it.
 */
export function preselected(query: string, [first]: readonly PaletteItem[]): number {
  if (first?.type !== 'choice' || first.choice.question !== null) return 0;
  return first.label === asTyped || isNamedBy(query, first) ? 0 : -1;
}

/** Whether each word of the query begins a word of the item, and one of them says what the item does. */
function isNamedBy(query: string, item: PaletteItem): boolean {
  const wordsOf = (text: string) => text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  const typed = wordsOf(query);
  const command =
    item.type === 'choice' ? item.choice.action.words.filter((word) => word !== 'fault' && word !== 'run') : [];
  const words = [...wordsOf(item.label), ...wordsOf(item.hint)];
  const verbs = [words[0] ?? '', ...wordsOf(command[0] ?? '').slice(0, 1)];
  const isVerb = (word: string) => word.length >= verbLettersMin && verbs.some((verb) => verb.startsWith(word));
  return typed.some(isVerb) && typed.every((word) => words.some((one) => one.startsWith(word)));
}

/** Returns the fault that the query spells out, such as `delay 300ms`. It ranks above all fuzzy matches. */
function typedFault(query: string): PaletteItem | null {
  const fault = faultArguments(query);
  const parsed = parseFault(fault);
  if (!parsed.ok || parsed.value.type === 'list') return null;
  const action = { words: ['fault', ...fault], fault: parsed.value };
  const hint = commandText(action);
  return {
    type: 'choice',
    label: asTyped,
    hint,
    choice: { label: asTyped, action, question: questionOf(parsed.value) },
  };
}

/** A typed change of the membership asks the question of its palette entry. */
function questionOf(command: FaultCommand): string | null {
  if (command.type !== 'remove' && command.type !== 'replace') return null;
  const [offer] = faultKinds.find(({ type }) => type === command.type)?.memberOffers?.(printable(command.target)) ?? [];
  return offer?.[2] ?? null;
}

/** Explains a query that matches no item. If it starts like a fault, this is the fault's syntax error. */
export function queryProblem(query: string): string {
  const args = faultArguments(query);
  const parsed = parseFault(args);
  return parsed.ok || verbCalled(args[0]) === undefined ? 'No matching command.' : parsed.error;
}

/** Splits the query into arguments, without a leading `clusterctl fault`. */
function faultArguments(query: string): readonly string[] {
  const words = (query.match(/'[^']*'|"[^"]*"|\S+/g) ?? []).map((word) => word.replace(/(['"])(.*?)(?:\1|$)/g, '$2'));
  const [first] = words;
  return words.slice(first === 'clusterctl' ? 2 : first === 'fault' ? 1 : 0);
}

/**
 * Returns how well `query` matches, where higher is better, or null if it does not. All characters must occur in order,
 * in any case. Those at the start of words and those in a row count more. The words of the query may come in any order.
 */
export function fuzzyScore(query: string, text: string): number | null {
  let total = 0;
  for (const word of query
    .toLowerCase()
    .split(/\s+/)
    .filter((part) => part !== '')) {
    const score = wordScore(word, text.toLowerCase());
    if (score === null) return null;
    total += score;
  }
  return total - text.length / 100;
}

function wordScore(word: string, text: string): number | null {
  const whole = text.indexOf(word);
  if (whole >= 0) return 10 * word.length + (isWordStart(text, whole) ? 10 : 0);
  let score = 0;
  let at = -1;
  for (const character of word) {
    const found = text.indexOf(character, at + 1);
    if (found < 0) return null;
    score += found === at + 1 ? 4 : isWordStart(text, found) ? 3 : 1;
    at = found;
  }
  return score;
}

function isWordStart(text: string, at: number): boolean {
  return at === 0 || /[^\p{L}\p{N}]/u.test(text[at - 1] ?? '');
}

/** Returns the items that match, the best first. Equally good ones keep their order. */
export function fuzzyFilter<T>(query: string, items: readonly T[], textOf: (item: T) => string): readonly T[] {
  return items
    .map((item) => ({ item, score: fuzzyScore(query, textOf(item)) }))
    .filter((match) => match.score !== null)
    .sort((a, b) => (b.score ?? 0) - (a.score ?? 0))
    .map((match) => match.item);
}
