import { expect, it, onTestFinished } from 'vitest';
import type { ScreenSnapshot } from '../../../src/supervisor/process/leader.ts';
import { TerminalScreen } from '../../../src/supervisor/process/terminal-screen.ts';

const statusQuery = '\x1b[5n';
const statusResponse = '\x1b[0n';

/** Resolves to a screen of 10 columns and 3 rows that has parsed `output`, which arrives in chunks of `chunkBytes`. */
async function emulate(output: string, chunkBytes = 1) {
  const responses: string[] = [];
  const screen = await new Promise<TerminalScreen>((resolve) => {
    const created: TerminalScreen = new TerminalScreen({ columns: 10, rows: 3 }, (response) => {
      if (response === statusResponse) resolve(created);
      else responses.push(response);
    });
    const bytes = Buffer.from(output + statusQuery).toString('latin1');
    for (let at = 0; at < bytes.length; at += chunkBytes) created.write(bytes.slice(at, at + chunkBytes));
  });
  onTestFinished(() => screen.close());
  return { screen, responses, ...(await snapshotOf(screen)) };
}

function snapshotOf(screen: TerminalScreen): Promise<ScreenSnapshot> {
  return new Promise((resolve) => screen.watch(resolve)());
}

it.each([
  ['a redrawn line', '> old\r\n\x1b[1A\x1b[1G\x1b[0J> new', ['> new', '', '']],
  ['a reset', 'first\r\nrun\x1bcsecond', ['second', '', '']],
  ['the end of the alternate screen', 'shell\x1b[?1049hpager\x1b[?1049l', ['shell', '', '']],
  ['scrolling', '1\r\n2\r\n3\r\n4', ['2', '3', '4']],
  ['wide and combining characters', '🚀日e\u0301\x1b[7Gx', ['🚀日e\u0301 x', '', '']],
  ['colours', '\x1b[1;31ma\x1b[0;48;2;1;2;3mb', ['\x1b[0;1;31ma\x1b[0;48;2;1;2;3mb\x1b[0m', '', '']],
  ['title and clipboard sequences', '\x1b]0;title\x07\x1b]52;c;eA==\x07a', ['a', '', '']],
  ['absurd repeat counts', 'a\x1b[2000000000b\x1b[2000000000L\x1b[2000000000S', ['a', '', '']],
])('shows the right rows after %s', async (_, output, rows) => {
  expect((await emulate(output)).rows).toEqual(rows);
});

it('shows the end of a flood that exceeds the backlog', async () => {
  expect((await emulate(`${'flood\r\n'.repeat(300_000)}end`, 4096)).rows).toEqual(['flood', 'flood', 'end']);
});

it('reports the cursor and the input modes, and responds to queries', async () => {
  expect(await emulate('\r\nab\x1b[?25l\x1b[?1;2004h\x1b[6n')).toMatchObject({
    cursor: { row: 1, column: 2, isVisible: false },
    modes: { applicationCursorKeys: true, bracketedPaste: true },
    responses: ['\x1b[2;3R'],
  });
});

it('rewraps lines after a resize', async () => {
  const { screen } = await emulate('0123456789abc\r\n>');
  screen.resize({ columns: 20, rows: 2 });
  expect((await snapshotOf(screen)).rows).toEqual(['0123456789abc', '>']);
});
