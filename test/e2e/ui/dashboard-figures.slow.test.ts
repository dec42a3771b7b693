/**
 * What the dashboard shows while something is wrong. Each figure must follow a fault that changes it within `measuredMs`. Figures that no
 * fault changes, such as the version, are not here.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { run } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';
import { DashboardTerminal, environmentIn } from './dashboard-terminal.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
/** Health checks take up to a second, a member campaigns after two seconds at most, and CPU times need two looks two seconds apart. */
const measuredMs = 8_000;
const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-figures-'));
let terminal: DashboardTerminal;
beforeAll(async () => {
  mkdirSync(join(cwd, 'run'), { mode: 0o700 });
  const args = ['start', '--members', '3'];
  // Wide enough for all columns.
  terminal = new DashboardTerminal({ file: bin, args, cwd, env: environmentIn(cwd), columns: 220, rows: 50 });
  await terminal.shows(/3\/3 up +★[\s\S]*^[ ▸] etcd1 .* \d+% /m); // CPU is the last figure that is measured
});
afterAll(async () => {
  terminal.kill('SIGTERM');
  await terminal.ended;
  rmSync(cwd, { recursive: true, force: true });
});
afterEach(async () => {
  await clusterctl('fault', 'heal', '--all');
  await clusterctl('wait', '--for=caught-up', '--timeout=30s');
});

async function clusterctl(...words: readonly string[]): Promise<void> {
  const { code, stderr } = await run(bin, [...words, '--members', '3'], environmentIn(cwd), { cwd });
  if (code !== 0) throw new Error(`${words.join(' ')}: ${stderr}`);
}

const fault = (...words: readonly string[]) => clusterctl('fault', ...words);

/** Returns a figure of one member by the title of its column, and of the lag only the number. */
function figure(name: string, title: string): string {
  const rows = terminal.screen.split('\n');
  const head = rows.find((row) => row.startsWith('  NAME ')) ?? '';
  const row = rows.find((one) => one.slice(2).startsWith(`${name} `)) ?? '';
  const titles = [...head.matchAll(/\S+(?: \S+)*/g)];
  const at = titles.findIndex(([text]) => text === title);
  const [from, to] = [titles[at - 1], titles[at]].map((one) => (one === undefined ? 0 : one.index + one[0].length));
  const [cell = ''] = row.slice(from, to).split(/ {2,}/).slice(-1);
  return cell.trim();
}

const figures = (name: string, titles: readonly string[]) => titles.map((title) => figure(name, title)).join(' ');

/** Returns the table of links, which is beside the lanes of the leaders. */
function links(): string {
  const rows = terminal.screen.split('\n');
  const top = rows.findIndex((row) => row.includes('→ '));
  const left = rows[top]?.indexOf('→ ');
  return rows
    .slice(top, top + 4)
    .map((row) => row.slice(left))
    .join('\n');
}

/** Expects that this text matches soon enough. */
async function expectSoon(read: () => string, expected: RegExp): Promise<void> {
  const what = () => `${expected} in "${read()}" on:\n${terminal.screen}`;
  await until(() => expected.test(read()), { what, withinMs: measuredMs });
}

/** Resolves to the member that leads, its term, and one of its followers. */
async function standing(): Promise<{ readonly leader: string; readonly term: number; readonly follower: string }> {
  await terminal.shows(/3\/3 up +★ etcd\d term \d+[\s\S]*^[ ▸] etcd\d +● follower/m);
  const [, leader = '', term] = /★ (etcd\d) term (\d+)/.exec(terminal.screen) ?? [];
  const [, follower = ''] = /^[ ▸] (etcd\d) +● follower/m.exec(terminal.screen) ?? [];
  return { leader, term: Number(term), follower };
}

it('names who is paused, and says when no quorum is left', async () => {
  const { follower } = await standing();
  await fault('pause', follower);
  await terminal.shows(new RegExp(`2/3 up.*! 1 fault[\\s\\S]*^[ ▸] ${follower} +‖ paused`, 'm'), measuredMs);
  await terminal.shows(/2 of 3 connected: writes work/, measuredMs);
  await expectSoon(() => figures(follower, ['ELECTION TIMER', 'COMMIT/S', 'SYNC99']), /^- - -$/);
  await expectSoon(() => figures(follower, ['CPU', 'HEALTH']), /^0% >1s$/);
  await fault('pause', 'leader');
  await terminal.shows(/No quorum, 1 of 3 connected: writes time out/, measuredMs);
});

it('counts starts, and shows no figures of a process that is down', async () => {
  const { follower } = await standing();
  const before = Number(figure(follower, 'STARTS'));
  await fault('kill', follower);
  await expectSoon(() => figures(follower, ['CPU', 'RSS', 'PID', 'UP', 'HEALTH', 'LAG']), /^- - - - - -$/);
  await fault('heal', '--all');
  await expectSoon(() => figure(follower, 'STARTS'), new RegExp(`^${before + 1}$`));
});

it('adds a delay to the round trips of its links, and takes it away with the heal', async () => {
  const { follower } = await standing();
  await until(() => links().match(/ms/g)?.length === 6, { what: 'all round trips are measured' });
  await fault('delay', '2s', '--member', follower);
  await expectSoon(links, /[2-9]\.\ds ~f/);
  await fault('heal', '--all');
  await expectSoon(links, /^(?![\s\S]*\ds)/);
});

it('names the new leader and its term, and says how long there was none', async () => {
  const old = await standing();
  await fault('kill', 'leader');
  await terminal.shows(new RegExp(`★ etcd\\d leads in term \\d+, \\S+ after ${old.leader}`), measuredMs);
  const [, leader = '', term = '', took = ''] =
    /★ (etcd\d) leads in term (\d+), (\S+) after/.exec(terminal.screen) ?? [];
  expect(leader).not.toBe(old.leader);
  expect(Number(term)).toBeGreaterThan(old.term);
  await terminal.shows(new RegExp(`2/3 up +★ ${leader} term ${term} `), measuredMs);
  await expectSoon(() => `${figure(leader, 'TERM')} ${figure(old.leader, 'TERM')}`, new RegExp(`^${term} -$`));
  await terminal.shows(new RegExp(`last change took ${took} [\\s\\S]*^${old.leader} .*×`, 'm'), measuredMs);
});

it('counts down to the campaign of a member that hears nothing, and marks its links', async () => {
  const { follower } = await standing();
  await fault('partition', '--isolate', follower);
  await expectSoon(links, /≠ cut by f/);
  await expectSoon(() => figure(follower, 'ELECTION TIMER'), /^(?:0\.[4-9]|[1-9]\.\d)s of /);
  await terminal.shows(new RegExp(`^[ ▸] ${follower} +△ pre-candidate, cut off `, 'm'), measuredMs);
  await expectSoon(() => figures(follower, ['HEALTH', 'COMMIT/S']), /^(?:>1s|failed) 0$/);
});

it('shows how far a member is behind, and how slow a disk is', async () => {
  const { leader, follower } = await standing();
  const [, host = ''] = new RegExp(`^[ ▸] ${leader} .* (127\\.0\\.0\\.1:\\d+) `, 'm').exec(terminal.screen) ?? [];
  const client = new TestClient(`http://${host}`);
  const write = async (count: number) => {
    for (let at = 0; at < count; at++) expect((await client.put('key', `${at}`, 10_000)).ok).toBe(true);
  };
  await fault('partition', '--isolate', follower);
  const indexes = (name: string) => ['INDEX', 'APPLIED'].map((title) => Number(figure(name, title)));
  const [before, ofLeader] = [indexes(follower), indexes(leader)];
  await write(3);
  await expectSoon(() => figure(follower, 'LAG'), /^(?:[3-9]|\d\d+)$/);
  expect(indexes(follower)).toEqual(before);
  for (const [at, index] of indexes(leader).entries()) expect(index).toBeGreaterThanOrEqual((ofLeader[at] ?? 0) + 3);
  await fault('heal', '--all');
  await expectSoon(() => figure(follower, 'LAG'), /^0$/);
  await expectSoon(() => `${indexes(follower)} ${indexes(leader)}`, /^(\S+) \1$/);
  await fault('disk', follower, '--slow', '200ms');
  const isSlow = async () => {
    await write(1);
    return /^(?:[2-9]\d\dms|[\d.]+s)$/.test(figure(follower, 'SYNC99'));
  };
  await until(isSlow, { what: 'its syncs are slow' });
  client.close();
});
