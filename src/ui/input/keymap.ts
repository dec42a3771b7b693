/** Decides which keys do what, from the defaults and the user's `keys`. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import type { KeyProblem } from '../../supervisor/config/settings.ts';
import {
  type AnyBinding,
  allBindings,
  type Binding,
  type DialogBinding,
  dialogBindings,
  type LogBinding,
  logBindings,
  namesOf,
  needed,
  places,
  type SwitchBinding,
  screenBindings,
  switchBindings,
  type TextBinding,
  type TourBinding,
  type TypingBinding,
  textBindings,
  tourBindings,
  typingBindings,
} from './bindings.ts';

/** Keys as a user's file has them: one or several for each binding. */
export type KeySettings = Readonly<Record<string, string | readonly string[]>>;

export interface Keymap {
  /** Returns the binding of a key for the screen as a whole. */
  bindingOf(key: string): Binding | null;
  logBindingOf(key: string): LogBinding | null;
  dialogBindingOf(key: string): DialogBinding | null;
  textBindingOf(key: string): TextBinding | null;
  switchBindingOf(key: string): SwitchBinding | null;
  typingBindingOf(key: string): TypingBinding | null;
  tourBindingOf(key: string): TourBinding | null;
  /** Returns the keys of a binding. The first one is the one to show. */
  keysOf(binding: AnyBinding): readonly string[];
  /** Returns the texts of a binding for the key bar and the help. */
  describe(binding: AnyBinding): { readonly label: string; readonly help: string };
}

type Keys = Map<AnyBinding, readonly string[]>;

/**
 * Returns the default keys with those of the files over them, in the order of the files. A key that is given to one
 * binding is taken from whichever had it in the same place. The error lists everything that is wrong with one file.
 */
export function keymapOf(...files: readonly KeySettings[]): Result<Keymap, readonly KeyProblem[]> {
  const keys: Keys = new Map(namesOf(allBindings).map((name) => [name, allBindings[name].keys]));
  for (const settings of files) {
    const given = givenKeys(settings);
    if (!given.ok) return given;
    give(keys, given.value);
    const missing = missingKeys(keys, settings);
    if (missing.length > 0) return err(missing);
  }
  return ok({
    bindingOf: lookUp(namesOf(screenBindings), keys),
    logBindingOf: lookUp(namesOf(logBindings), keys),
    dialogBindingOf: lookUp(namesOf(dialogBindings), keys),
    textBindingOf: lookUp(namesOf(textBindings), keys),
    switchBindingOf: lookUp(namesOf(switchBindings), keys),
    typingBindingOf: lookUp(namesOf(typingBindings), keys),
    tourBindingOf: lookUp(namesOf(tourBindings), keys),
    keysOf: (binding) => keys.get(binding) ?? [],
    describe: (binding) => allBindings[binding],
  });
}

/** Returns the keymap for a dashboard that has joined the run of another process. */
export function withLeaveKey(keymap: Keymap): Keymap {
  const leave = { label: 'leave', help: 'Leave the dashboard; the run continues' };
  return { ...keymap, describe: (binding) => (binding === 'quit' ? leave : keymap.describe(binding)) };
}

/** Returns all problems that a single file has by itself. */
export function keyProblems(settings: KeySettings): readonly KeyProblem[] {
  const made = keymapOf(settings);
  return made.ok ? [] : made.error;
}

function lookUp<Name extends AnyBinding>(names: readonly Name[], keys: Keys): (key: string) => Name | null {
  const bound = new Map(names.flatMap((name) => (keys.get(name) ?? []).map((key) => [key, name] as const)));
  return (key) => bound.get(key) ?? null;
}

/** Returns the keys that one file sets, if everything in it is right. */
function givenKeys(settings: KeySettings): Result<Keys, readonly KeyProblem[]> {
  const problems: KeyProblem[] = [];
  const given: Keys = new Map();
  for (const [name, value] of Object.entries(settings)) {
    const binding = namesOf(allBindings).find((candidate) => candidate === name);
    if (binding === undefined) {
      problems.push({
        name,
        index: null,
        target: 'key',
        message: `unknown action ${name}`,
        hint: actionHint(name),
      });
      continue;
    }
    const wanted = typeof value === 'string' ? [value] : value;
    for (const [index, key] of wanted.entries()) {
      const at = { name, index: typeof value === 'string' ? null : index, target: 'value' } as const;
      const other = [...given].find(([candidate, keys]) => keys.includes(key) && shareScope(candidate, binding))?.[0];
      if (!isKey(key)) problems.push({ ...at, ...invalidKey(name, key) });
      else if (other !== undefined)
        problems.push({
          ...at,
          message: `${key} is bound to both ${other} and ${name}`,
          hint: 'remove one of the bindings',
        });
      else if ((binding.startsWith('text-') || binding === 'type-end') && typesText(key)) {
        const message = `${name}: ${key} is reserved for text input`;
        problems.push({ ...at, message, hint: 'choose a key such as ctrl-k or f5' });
      }
    }
    given.set(binding, wanted);
  }
  return problems.length > 0 ? err(problems) : ok(given);
}

/** Gives keys to bindings, and takes them from those that had them in the same place. */
function give(keys: Keys, given: Keys): void {
  for (const [binding, own] of keys) {
    const left = own.filter(
      (key) => ![...given].some(([other, wanted]) => wanted.includes(key) && takesKey(other, binding, key)),
    );
    keys.set(binding, left);
  }
  for (const [binding, wanted] of given) keys.set(binding, wanted);
}

/** The log pane's keys shadow those of the screen. Its defaults k and J yield to a key that the user has given to the screen. */
function takesKey(taker: AnyBinding, owner: AnyBinding, key: string): boolean {
  const yields = (owner === 'log-up' && key === 'k' && taker !== 'up') || (owner === 'log-raw' && key === 'J');
  return shareScope(taker, owner) || (yields && taker in screenBindings);
}

function missingKeys(keys: Keys, settings: KeySettings): KeyProblem[] {
  return needed.flatMap(([binding, what]): KeyProblem[] => {
    if ((keys.get(binding) ?? []).length > 0) return [];
    const taken = allBindings[binding].keys;
    const taker = Object.entries(settings).find(([, value]) => taken.some((key) => [value].flat().includes(key)));
    const name = binding in settings ? binding : (taker?.[0] ?? binding);
    const message = `no key is left to ${what}`;
    return [{ name, index: null, target: 'value', message, hint: `give ${binding} a key` }];
  });
}

/** Whether both bindings are active at the same time, so that they cannot share a key. */
function shareScope(binding: AnyBinding, other: AnyBinding): boolean {
  return places.some((place) => place.includes(binding) && place.includes(other));
}

/** Returns a hint for an unknown action: the likely spelling, or else similar names, or else all names. */
function actionHint(name: string): string {
  const all = namesOf(allBindings);
  const start = name.replace(/-.*/, '').slice(0, 3);
  const meant = all.find(
    (candidate) =>
      Math.abs(candidate.length - name.length) <= 2 && (hasLetters(candidate, name) || hasLetters(name, candidate)),
  );
  if (meant !== undefined) return `did you mean ${meant}?`;
  const alike = all.filter((candidate) => candidate.split('-').some((word) => word.startsWith(start)));
  return `expected one of ${(alike.length > 0 ? alike : all).join(', ')}`;
}

/** Whether `text` contains all letters of `part` in their order. */
function hasLetters(text: string, part: string): boolean {
  let at = 0;
  for (const letter of text) if (letter === part[at]) at++;
  return at === part.length;
}

function invalidKey(name: string, key: string): { readonly message: string; readonly hint: string } {
  const sent = sentAs[key];
  if (sent !== undefined)
    return { message: `${name}: ${key} is not a distinct key`, hint: `terminals send ${sent} for it` };
  return {
    message: `${name}: ${JSON.stringify(key)} is not a key`,
    hint: 'expected a key such as x, ctrl-k, f5 or page-up',
  };
}

/** Whether the key types a character that texts could not do without. */
function typesText(key: string): boolean {
  return [...key].length === 1 || key === 'space';
}

const named =
  /^(?:ctrl-)?(?:alt-)?(?:shift-)?(?:enter|escape|tab|backspace|delete|insert|up|down|left|right|home|end|page-up|page-down|space|f(?:[1-9]|1[0-2]))$/;

/** What terminals send for keys that they cannot tell from others. */
const sentAs: Readonly<Record<string, string>> = {
  'ctrl-h': 'backspace',
  'ctrl-i': 'tab',
  'ctrl-j': 'enter',
  'ctrl-m': 'enter',
};

function isKey(key: string): boolean {
  if (key in sentAs) return false;
  return named.test(key) || /^(?:ctrl-[a-z\\\]^_]|(?:alt-)?[^\s\p{C}])$/u.test(key);
}

const signs: Readonly<Record<string, string>> = {
  up: '↑',
  down: '↓',
  left: '←',
  right: '→',
  enter: '⏎',
  escape: 'Esc',
  tab: 'Tab',
  'shift-tab': '⇧Tab',
  space: 'Space',
  backspace: 'Bksp',
  delete: 'Del',
  insert: 'Ins',
  home: 'Home',
  end: 'End',
  'page-up': 'PgUp',
  'page-down': 'PgDn',
};

/** Returns the key as it is shown: `^P`, `⏎`, `Tab`, `Alt-c`, `F5`. */
export function keyText(key: string): string {
  if (/^ctrl-[a-z]$/.test(key)) return `^${key.slice(-1).toUpperCase()}`;
  if (/^f\d+$/.test(key)) return key.toUpperCase();
  return signs[key] ?? key.replace(/^alt-/, 'Alt-');
}
