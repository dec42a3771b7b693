/**
 * `clusterctl start` gives the terminal back even if it ends by a bug. No known bug ends it, so a module that Node loads before it brings one
 * along.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { enterSequence, leaveSequence } from '../../../src/ui/terminal/terminal.ts';
import { withoutAirPlay } from '../../support/machine/processes.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-crash-'));
  mkdirSync(join(folder, 'run'), { mode: 0o700 });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('the terminal', () => {
  it.each([
    ['exit', 'process.exit(4)', 4],
    ['thrown', "throw new Error('a bug')", 1],
    ['rejected', "Promise.reject(new Error('a bug'))", 1],
  ])('is as it was before after: %s', async (_name, end, expected) => {
    const bug = join(folder, 'bug.cjs');
    writeFileSync(bug, `process.on('SIGUSR2', () => { ${end}; });\n`);
    writeFileSync(join(folder, 'Procfile'), 'web: echo up; exec sleep 1000\n');
    const env = { ...environmentIn(folder), CLUSTERCTL_NODE_OPTIONS: `--require ${bug}` };
    const terminal = new DashboardTerminal({ file: bin, args: ['start'], cwd: folder, env, columns: 80, rows: 24 });
    await terminal.shows(/1\/1 up/);
    terminal.kill('SIGUSR2');
    expect(await terminal.ended).toBe(expected);
    const { bytes } = terminal;
    expect(withoutAirPlay(bytes).startsWith(enterSequence)).toBe(true);
    expect(bytes.split(leaveSequence)).toHaveLength(2);
    // The report of a bug is printed on the screen that remains.
    if (end.includes('a bug')) expect(bytes.slice(bytes.indexOf(leaveSequence))).toContain('Error: a bug');
  });
});
