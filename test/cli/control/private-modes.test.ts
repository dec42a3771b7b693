import { expect, it } from 'vitest';
import { PrivateModes } from '../../../src/cli/control/private-modes.ts';

it.each([
  ['nothing but text and colours', ['\x1b[1mbold\x1b[0m'], ''],
  ['another screen without a cursor', ['\x1b[?1049h\x1b[?25l'], '\x1b[?1049l\x1b[?25h'],
  ['several modes in one sequence', ['\x1b[?1000;1006h'], '\x1b[?1000l\x1b[?1006l'],
  ['what the program has undone itself', ['\x1b[?25l', 'text', '\x1b[?25h'], ''],
  ['a sequence in two pieces', ['text\x1b[?20', '04h'], '\x1b[?2004l'],
])('undoes %s', (_, pieces, undone) => {
  const modes = new PrivateModes();
  for (const piece of pieces) modes.push(piece);
  expect(modes.undo()).toBe(`${undone}\x1b[0m`);
});
