import { expect, it } from 'vitest';
import { summaryText } from '../../src/library/summary.ts';

it('a summary of a long test keeps the latest events and the error of a crash, and names what it omits', () => {
  const events = Array.from({ length: 100 }, (_, atMs) => ({ atMs, text: `event ${atMs}` }));
  const workers = [...'abcdefgh'].map((name) => ({ name, hasCrashed: false, lines: Array(50).fill('working') }));
  const crashed = { name: 'web', hasCrashed: true, lines: ['panic: nil map', ...Array(50).fill('\tmain.go:9')] };
  const text = summaryText(events.toReversed(), [...workers, crashed]);
  expect(text).toMatch(/^… 86 earlier events\n.*event 99\nweb \| panic: nil map\n.*the output of g, h$/s);
  expect(text.split('\n')).toHaveLength(30);
});
