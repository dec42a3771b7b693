/** Checks that a run reports every event and every fact that docs/spec/observing.md lists, and that the page lists every field. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RunEvent } from '../../../src/supervisor/observe/model.ts';
import { ObservedCluster } from './observed-cluster.ts';

const page = readFileSync(new URL('../../../docs/spec/observing.md', import.meta.url), 'utf8');

/** Returns the rows of the table with this head: the names in backquotes of its first two columns. */
function table(head: string): { readonly first: string[]; readonly second: string[] }[] {
  const [, rows = ''] = page.split(`\n${head}`);
  const lines = rows.split('\n').slice(2);
  return lines.slice(0, lines.indexOf('')).map((line) => {
    const [, first = '', second = ''] = line.split('|');
    const names = (cell: string) => [...cell.matchAll(/`([\w.-]+)`/g)].map(([, name = '']) => name);
    return { first: names(first), second: names(second) };
  });
}

/** The fields of each event, by its name. The fields nested in `fault` follow it. */
const eventFields = new Map(table('| `event` | fields').map(({ first, second }) => [first[0] ?? '', second]));
const facts = table('| field |').flatMap(({ first }) => first);

function factsOf(prefix: string): string[] {
  const below = facts.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  return below.filter((name) => !name.includes('.')).sort();
}

let cluster: ObservedCluster;
beforeAll(() => {
  cluster = new ObservedCluster();
});
afterAll(() => cluster.close());

describe('the NDJSON of a run', () => {
  it('has each event that there is, with the fields that the manual lists', async () => {
    await cluster.events.next('leader-changed', 0);
    await cluster.command('wait', '--for=ready', '--timeout', '20s');
    await cluster.command('fault', 'partition', '--isolate', 'leader');
    await cluster.events.next('leader-changed', 1);
    await cluster.command('fault', 'heal', '--all');
    await cluster.command('fault', 'kill', 'leader');
    await cluster.events.next('leader-changed', 2);
    await cluster.command('fault', 'heal', '--all');
    // A type that is missing in this list fails to compile. One that is missing in the manual fails below. Etcds never report two leaders.
    const types: Record<Exclude<RunEvent['type'], `two-leaders${string}`>, true> = {
      'leader-changed': true,
      'leader-lost': true,
      election: true,
      'fault-injected': true,
      'fault-effective': true,
      'fault-healed': true,
      'member-started': true,
      'member-exited': true,
    };
    expect([...eventFields.keys()].sort()).toEqual(Object.keys(types).sort());
    for (const [type, fields] of eventFields) {
      const told = await cluster.events.next(type, 0);
      const { time: _, monotonicMs: __, event: ___, text: ____, ...rest } = told;
      const nested = 'fault' in rest ? Object.keys(Object(rest['fault'])) : [];
      expect([type, ...Object.keys(rest), ...nested].sort()).toEqual([type, ...fields].sort());
    }
    for (const event of cluster.events.of('leader-changed').slice(1)) {
      expect(event).toMatchObject({ from: expect.any(String), to: expect.any(String), downtimeMs: expect.any(Number) });
    }
  });

  it('names the events of single processes as the manual does', () => {
    const listed = new Map(table('| `event` of a process').map(({ first, second }) => [first[0] ?? '', second]));
    const lines = cluster.run.stdout.toString().split('\n').slice(0, -1);
    const records = lines.map((line): Record<string, unknown> => JSON.parse(line)).filter((one) => 'process' in one);
    for (const { time: _, monotonicMs: __, process: ___, text: ____, event, ...rest } of records) {
      if (event === undefined) expect(Object.keys(rest)).toEqual(['pid', 'stream', 'line']);
      else expect([event, ...Object.keys(rest)]).toEqual([event, ...(listed.get(String(event)) ?? ['unlisted'])]);
    }
    const seen = new Set(records.map(({ event }) => event));
    for (const event of ['starting', 'exited', 'process-ready', 'note']) expect(seen).toContain(event);
  });
});

describe('status --cluster --json', () => {
  it('has the fields that the manual lists', async () => {
    await cluster.command('fault', 'delay', '1ms');
    const status = JSON.parse(await cluster.command('status', '--cluster', '--json'));
    expect(Object.keys(status).sort()).toEqual(factsOf(''));
    const [process] = status.processes;
    expect(Object.keys(process).sort()).toEqual(factsOf('processes.'));
    // A bundled member is polled only if its admin socket connects late.
    expect(Object.keys({ errors: [], indexAskedMs: 0, ...process.member }).sort()).toEqual(factsOf('member.'));
    expect(Object.keys(status.links[0]).sort()).toEqual(factsOf('links.'));
    expect(Object.keys(status.faults[0]).sort()).toEqual(factsOf('faults.'));
    expect(status.links).toHaveLength(6);
    expect(status.links[0].faults).toEqual([status.faults[0].id]);
  });
});
