import { expect, it } from 'vitest';
import { typedText } from '../../../src/ui/input/typed-text.ts';
import { shownText } from '../../../src/ui/logs/line-text.ts';
import { themeOf } from '../../../src/ui/theme.ts';
import { screenRows } from '../../../src/ui/view-model/process-screen.ts';

const mono = themeOf('mono');
const modes = { applicationCursorKeys: true, bracketedPaste: true };
const snapshot = { rows: ['first', 'second', '日>', ''], cursor: { row: 2, column: 4, isVisible: true }, modes };

it('crops a larger screen, and keeps the row of the cursor', () => {
  expect(screenRows(snapshot, { width: 5, height: 2 }, false, mono)).toEqual(['secon', '日>']);
});

it('draws the cursor while the user types', () => {
  expect(screenRows(snapshot, { width: 5, height: 1 }, true, mono)).toEqual([`日> ${mono.paint('match', ' ')}`]);
});

it('encodes input in the modes of the process', () => {
  expect(typedText({ type: 'key', key: 'up', text: '', sequence: '\x1b[A' }, modes)).toBe('\x1bOA');
  expect(typedText({ type: 'paste', text: 'a\nb' }, modes)).toBe('\x1b[200~a\rb\x1b[201~');
});

it('leaves erased text out of a log line', () => {
  expect(shownText('> old\x1b[1G\x1b[0J> new')).toBe('> new');
  expect(shownText('> a\x1b[1G\x1b[0m> ab\x1b[K\x1b[1G')).toBe('> ab');
  expect(shownText('10%\x1b[2K\x1b[G20%')).toBe('20%');
});
