/** The live screen of `chaos explore` in tmux, on a web process that crashes when its store goes away. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type Tmux, tmuxPlace, whyNoTmux } from './dashboard-tmux.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');
const files = {
  Procfile: 'store: node store.cjs\nweb: node web.cjs\n',
  'clusterctl.yaml': 'processes:\n  store: { ready: port }\n  web: { dependsOn: [store], ready: port }\n',
  'store.cjs': `require('net').createServer((socket) => socket.on('error', () => {}).resume()).listen(process.env.PORT, '127.0.0.1');`,
  'web.cjs': `require('net').connect(process.env.CLUSTERCTL_PORT_STORE, '127.0.0.1').resume().on('close', () => { throw new Error('the store is gone'); });
require('http').createServer((_, response) => response.end()).listen(process.env.PORT, '127.0.0.1');`,
  // The long pause keeps the search running.
  's.yaml': `cluster: { procfile: Procfile }
settle: 100ms
probes: { page: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/" } }
explore: { only: [kill store, pause store], except: [all], hold: 5m }`,
};
const title = 'web crashes when a call fails';

describe.skipIf(whyNoTmux() !== null)('the screen of a search (needs tmux)', { timeout: 120_000 }, () => {
  const place = tmuxPlace();
  const open = (words: string): Promise<Tmux> => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(place.cwd, name), text);
    return place.open(
      `echo before; ${bin} chaos explore s.yaml --for 30m --report report ${words}; echo "exit $?"; stty -a | grep -o -- '-*icanon'; read line`,
    );
  };
  const shows = (terminal: Tmux, pattern: RegExp) =>
    terminal.until(String(pattern), (screen) => pattern.test(screen) && screen);

  it('shows a thing to fix and its evidence at any size, and leaves only the final list after q', async () => {
    const terminal = await open('');
    const overview = new RegExp(
      `at most \\w+ left\\n.* trials? tried.*\\n━━ 1 thing to fix so far ━+\\n› 1\\. ✗ ${title}\\n[\\s\\S]*Running now`,
    );
    expect((await shows(terminal, overview)).split('\n')[23]).toMatch(/Enter evidence.*q end and report$/);
    expect(await terminal.colours()).not.toEqual([]);

    await terminal.resize(200, 60);
    const wide = await shows(terminal, /so far ━{150,}\n[\s\S]*q end and report\n$/);
    expect(wide.split('\n')).toHaveLength(61);
    await terminal.press('Enter');
    await shows(
      terminal,
      /Evidence of item 1[\s\S]*the store is gone[\s\S]*run it again: clusterctl chaos run found\/web-1\.yaml/,
    );
    await terminal.resize(80, 24);
    await terminal.press('Escape');
    await shows(terminal, overview);

    await terminal.resize(200, 60);
    await terminal.type('qq');
    // When it narrows, tmux moves rows of the alternate screen into the scrollback. The next test has no resize.
    const end = (await shows(terminal, /exit 130\nicanon/)).replace(/^[\s\S]*?(?=^before$)/m, '');
    expect(end).toMatch(new RegExp(`^before\\n[\\s\\S]*1 thing to fix:\\n1\\. ${title} `));
    expect(end).not.toMatch(/elapsed|planned\n|Running now|✗ web/);
    expect(await terminal.facts('#{alternate_on} #{cursor_flag} #{mouse_any_flag}')).toBe('0 1 0');
    expect(existsSync(join(place.cwd, 'report/report.html'))).toBe(true);
  });

  it('has no colours if none are wanted, and ends at Ctrl-C', async () => {
    const terminal = await open('--color=never');
    await shows(terminal, /Nothing has failed so far[\s\S]*▸ a run without faults/);
    expect(await terminal.colours()).toEqual([]);
    await terminal.press('C-c');
    expect(await shows(terminal, /exit 130\nicanon/)).toMatch(/^before\n[\s\S]*inconclusive/);
    expect(await terminal.facts('#{history_size}')).toBe('0');
  });
});
