import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { allBindings, namesOf, places } from '../../../src/ui/input/bindings.ts';
import { type KeySettings, keymapOf, keyText } from '../../../src/ui/input/keymap.ts';
import { keymapWith } from '../keymap.ts';

describe('the keymap', () => {
  it('has the defaults', () => {
    const { bindingOf, logBindingOf, keysOf } = keymapWith();
    expect(bindingOf('X')).toBe('kill');
    expect(bindingOf('ctrl-p')).toBe('palette');
    expect(bindingOf('F')).toBeNull();
    expect(logBindingOf('/')).toBe('log-search');
    expect(keysOf('quit')).toEqual(['q', 'ctrl-c']);
  });

  it('has no conflicting or missing default keys', () => {
    for (const place of places) {
      const keys = place.flatMap((name) => allBindings[name].keys);
      expect([...keys].sort()).toEqual([...new Set(keys)].sort());
    }
    for (const name of namesOf(allBindings)) expect(allBindings[name].keys.length).toBeGreaterThan(0);
  });

  it('has only default keys that a user could configure', () => {
    const same = Object.fromEntries(namesOf(allBindings).map((name) => [name, allBindings[name].keys]));
    const { keysOf } = keymapWith(same);
    for (const name of namesOf(allBindings)) expect(keysOf(name)).toEqual(allBindings[name].keys);
  });

  it('prefers configured keys to the defaults for moving, killing and showing output', () => {
    const { bindingOf } = keymapWith({ kill: 'k', restart: 'j', stop: 'X', zoom: 'enter' });
    expect(['k', 'j', 'X', 'enter', 'up'].map(bindingOf)).toEqual(['kill', 'restart', 'stop', 'zoom', 'up']);
    expect(keymapWith({ stop: 'X' }).keysOf('kill')).toEqual(['f9']);
  });

  it('keeps a configured k or J working while the log pane has the focus', () => {
    expect(['k', 'J', 'up'].map(keymapWith({ kill: 'k', stop: 'J' }).logBindingOf)).toEqual([null, null, 'log-up']);
    expect(keymapWith({ up: 'k' }).logBindingOf('k')).toBe('log-up');
    expect(keymapWith({ kill: 'k', 'log-mark': 'k' }).logBindingOf('k')).toBe('log-mark');
  });

  it('removes a rebound key from its default action', () => {
    const { bindingOf, keysOf } = keymapWith({ kill: 'x', partition: ['ctrl-x'] });
    expect(bindingOf('x')).toBe('kill');
    expect(bindingOf('X')).toBeNull();
    expect(keysOf('partition')).toEqual(['ctrl-x']);
  });

  it('allows the same key in the log pane and in the rest of the screen', () => {
    const { bindingOf, logBindingOf } = keymapWith({ 'log-next': 'k', 'log-mark': 'x' });
    expect([logBindingOf('k'), bindingOf('k')]).toEqual(['log-next', 'up']);
    expect([logBindingOf('n'), logBindingOf('x'), bindingOf('x')]).toEqual([null, 'log-mark', 'partition']);
  });

  it('reserves the keys of global bindings in the log pane too', () => {
    const taken = keymapWith({ 'log-next': '1' });
    expect([taken.logBindingOf('1'), taken.bindingOf('1')]).toEqual(['log-next', null]);
    const given = keymapWith({ help: 'w' });
    expect([given.logBindingOf('w'), given.bindingOf('w')]).toEqual([null, 'help']);
  });

  it('lets later files override the keys of earlier files', () => {
    const { bindingOf, keysOf } = keymapWith({ kill: 'x', pause: 'f2' }, { stop: 'x' });
    expect([bindingOf('x'), bindingOf('f2')]).toEqual(['stop', 'pause']);
    expect(keysOf('kill')).toEqual([]);
  });

  it('rebinds the keys of dialogs, text input and switches', () => {
    const keymap = keymapWith({ 'dialog-down': ['j', 'down'], 'text-erase': 'ctrl-g', 'switch-toggle': 'x' });
    expect(['j', 'down', 'tab'].map(keymap.dialogBindingOf)).toEqual(['dialog-down', 'dialog-down', null]);
    expect(['ctrl-g', 'backspace'].map(keymap.textBindingOf)).toEqual(['text-erase', null]);
    expect(['x', 'space'].map(keymap.switchBindingOf)).toEqual(['switch-toggle', null]);
  });

  it.each<[KeySettings, object]>([
    [{ kil: 'x' }, { name: 'kil', index: null, target: 'key', message: 'unknown action kil' }],
    [{ kill: 'xx' }, { name: 'kill', index: null, target: 'value', message: 'kill: "xx" is not a key' }],
    [{ kill: ['a', 'ctrl-i'] }, { name: 'kill', index: 1, message: 'kill: ctrl-i is not a distinct key' }],
    [
      { kill: 'x', pause: ['p', 'x'] },
      { name: 'pause', index: 1, message: 'x is bound to both kill and pause' },
    ],
    [
      { 'log-next': 'x', 'log-mark': 'x' },
      { name: 'log-mark', message: 'x is bound to both log-next and log-mark' },
    ],
    [
      { help: 'x', 'log-mark': 'x' },
      { name: 'log-mark', message: 'x is bound to both help and log-mark' },
    ],
    [{ 'text-erase': 'x' }, { name: 'text-erase', message: 'text-erase: x is reserved for text input' }],
    [{ quit: [] }, { name: 'quit', message: 'no key is left to quit', hint: 'give quit a key' }],
    [{ kill: ['q', 'ctrl-c'] }, { name: 'kill', message: 'no key is left to quit' }],
    [{ 'dialog-close': [] }, { name: 'dialog-close', message: 'no key is left to close a dialog' }],
  ])('refuses %j', (settings, problem) => {
    const made = keymapOf(settings);
    expect(made.ok ? [] : made.error).toMatchObject([problem]);
  });

  it('reports all errors at once, with suggestions', () => {
    const made = keymapOf({ 'log-serch': 'x', stopp: 'x', kill: '', 'log-wander': 'z', nosuch: 'y' });
    const hints = made.ok ? [] : made.error.map((problem) => problem.hint);
    expect(hints).toHaveLength(5);
    expect(hints.slice(0, 2)).toEqual(['did you mean log-search?', 'did you mean stop?']);
    expect(hints[3]).toMatch(/^expected one of logs, log-search, log-next, /);
    expect(hints[4]).toMatch(/^expected one of kill, .*, tour-c$/);
  });

  it.each([
    ['ctrl-p', '^P'],
    ['enter', '⏎'],
    ['x', 'x'],
    ['f', 'f'],
    ['f5', 'F5'],
    ['alt-c', 'Alt-c'],
    ['page-down', 'PgDn'],
  ])('shows %s as %s', (key, text) => {
    expect(keyText(key)).toBe(text);
  });
});

it('names every binding in the manual', () => {
  const manual = readFileSync(new URL('../../../docs/reference/dashboard.md', import.meta.url), 'utf8');
  expect(namesOf(allBindings).filter((name) => !manual.includes(`\`${name}\``))).toEqual([]);
});
