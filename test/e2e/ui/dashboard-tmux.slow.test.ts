/**
 * The dashboard in a real terminal: the installed command runs a Procfile with three bundled members, in a tmux of its own, at four sizes.
 * test/testdata/dashboard/tmux holds the expected screens; `UPDATE_GOLDEN=1` writes them again.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import { TestClient } from '../../support/clients/client.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { expectGoldens, largeSize } from './dashboard-goldens.ts';
import { masked, membersOn, type TargetResolver } from './dashboard-screen.ts';
import { type Tmux, tmuxPlace, whyNoTmux } from './dashboard-tmux.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const skipped = whyNoTmux();

/** The dashboard shows the last copied command only for a while, so it is copied again after this time. */
const sayAgainMs = 5_000;
/** How long the isolated side may take to refuse a write. */
const refusalMs = 1_500;
/** With the usual second, a machine that stands still for a moment causes an election that the screens do not expect. */
const electionTimeoutMs = 4_000;

const place = tmuxPlace();
const clients = new Map<string, TestClient>();
afterEach(() => {
  for (const client of clients.values()) client.close();
  clients.clear();
});

/** Writes a Procfile with three members on free ports, and makes a client for each by its name. */
async function writeProcfile(): Promise<void> {
  const ports = await freePorts(6);
  const url = (at: number) => `http://127.0.0.1:${ports[at]}`;
  const names = ['etcd1', 'etcd2', 'etcd3'];
  const cluster = names.map((name, at) => `${name}=${url(at + 3)}`).join(',');
  const lines = names.map((name, at) => {
    clients.set(name, new TestClient(url(at)));
    const client = `--listen-client-urls ${url(at)} --advertise-client-urls ${url(at)}`;
    const peer = `--listen-peer-urls ${url(at + 3)} --initial-advertise-peer-urls ${url(at + 3)}`;
    return `${name}: etcd --name ${name} ${client} ${peer} --initial-cluster ${cluster} --election-timeout ${electionTimeoutMs}`;
  });
  writeFileSync(join(place.cwd, 'Procfile'), `${lines.join('\n')}\n`);
}

function clientOf(name: string): TestClient {
  const client = clients.get(name);
  if (client === undefined) throw new Error(`no member is called ${name}`);
  return client;
}

/** Returns the leader if all other members follow it in its term, or else null. */
function leaderOf(screen: string): string | null {
  const members = [...membersOn(screen)];
  const leaders = members.filter(([, { role }]) => role === '★ leader');
  const terms = new Set(members.map(([, { term }]) => term));
  const agree = members.every(([, { role }]) => role === '★ leader' || role === '● follower') && terms.size === 1;
  return agree && members.length === 3 && leaders.length === 1 ? (leaders[0]?.[0] ?? null) : null;
}

/** Moves the cursor to the row of a member, so that keys apply to it. */
async function select(terminal: Tmux, name: string): Promise<void> {
  await terminal.press('Up', 'Up', 'Up');
  await terminal.until('the first row has the cursor', (screen) => screen.includes('▸ etcd1'));
  for (let at = 1; at < Number(name.slice(-1)); at++) await terminal.press('Down');
  await terminal.until(`${name} has the cursor`, (screen) => screen.includes(`▸ ${name}`));
}

/** Heals everything, waits until all follow one leader, and moves the cursor to it. */
async function whole(terminal: Tmux): Promise<string> {
  await terminal.type('H');
  const leader = await terminal.until(
    'all follow one leader, and there is no fault',
    (screen) => /3\/3 up +★/.test(screen) && !/! \d fault/.test(screen) && leaderOf(screen),
  );
  await select(terminal, leader);
  return leader;
}

/** Expects the screens of a moment. `copied` is the command of the last action. */
async function expectScreens(
  terminal: Tmux,
  moment: string,
  cast: TargetResolver,
  copied: string | null,
): Promise<void> {
  let saidMs = Number.NEGATIVE_INFINITY;
  await expectGoldens(terminal, moment, {
    settledMs: 3_000,
    now: async (size) => {
      if (copied !== null && performance.now() - saidMs > sayAgainMs) {
        await terminal.type('y');
        saidMs = performance.now();
      }
      return masked(await terminal.next(), size, cast);
    },
  });
  if (copied !== null) expect(await terminal.clipboard()).toBe(copied);
}

describe.skipIf(skipped !== null)(`the dashboard in tmux${skipped === null ? '' : ` (${skipped})`}`, () => {
  it('shows a start, a leader kill with the new leader, a cut off leader, and a heal', {
    timeout: 300_000,
  }, async () => {
    await writeProcfile();
    const terminal = await place.open(`exec ${bin} start`);
    await terminal.resize(largeSize.columns, largeSize.rows);

    const first = await terminal.until(
      'three members, one of which leads',
      (screen) => /3\/3 up +★/.test(screen) && leaderOf(screen),
    );
    await select(terminal, first);
    await expectScreens(terminal, 'started', { leads: first, hit: null }, null);

    const killed = await withNewLeader(terminal, first, async () => {
      await terminal.type('K');
      return /2\/3 up[\s\S]* ✗ down, SIGKILL /;
    });
    await expectScreens(terminal, 'leader-killed', killed, 'clusterctl fault kill leader');

    const second = await whole(terminal);
    const cut = await withNewLeader(terminal, second, async () => {
      await terminal.type(':');
      await terminal.until('the palette', (screen) => screen.includes('Commands'));
      await terminal.type('isol lead');
      await terminal.until('what is looked for', (screen) => screen.includes('▸ Isolate the leader'));
      await terminal.press('Enter');
      return / △ pre-candidate, cut off [\s\S]*≠ cut by f\d/;
    });
    const [minority, majority] = [clientOf(cut.hit), clientOf(cut.leads)];
    const [refused, acknowledged] = await Promise.all([minority.put('a', '1', refusalMs), majority.put('b', '2')]);
    expect(refused).toMatchObject({ ok: false });
    expect(acknowledged).toMatchObject({ ok: true });
    await expectScreens(terminal, 'leader-cut-off', cut, 'clusterctl fault partition --isolate leader');

    await terminal.type('H');
    await terminal.until('all agree', (screen) => /3\/3 up/.test(screen) && leaderOf(screen) === cut.leads);
    await expectScreens(terminal, 'healed', cut, 'clusterctl fault heal --all');
    expect(await clientOf(cut.hit).get('b')).toMatchObject({ ok: true, answer: { count: '1' } });
  });
});

/** Acts on the leader `hit`, and waits for a new leader and for the pattern that `act` returns. */
async function withNewLeader(
  terminal: Tmux,
  hit: string,
  act: () => Promise<RegExp>,
): Promise<{ readonly leads: string; readonly hit: string }> {
  const wanted = await act();
  return terminal.until(`a new leader with its campaign, and ${wanted}`, (screen) => {
    const [, leads = hit, term] = /★ (etcd\d) leads in term (\d+)/.exec(screen) ?? [];
    const isShown = leads !== hit && screen.includes(`▲ ${leads} campaigns in term ${term}`);
    return wanted.test(screen) && isShown && { leads, hit };
  });
}
