import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { planProcesses, type Spec } from '../../src/supervisor/plan.ts';
import { defaultRestart } from '../../src/supervisor/process/restart-policy.ts';
import type { ProcessSpec } from '../../src/supervisor/process/spec.ts';
import { keepPorts, planReload } from '../../src/supervisor/reload-plan.ts';

function process(name: string, changes: Partial<ProcessSpec> = {}): ProcessSpec {
  return {
    name,
    command: `run ${name}`,
    cwd: '/',
    env: { B: '2', A: '1', C: undefined },
    graceMs: 10_000,
    entry: name,
    port: null,
    endpoint: null,
    adminSocket: null,
    participant: { name, entry: name, addresses: [] },
    generated: null,
    greeting: [],
    ready: { type: 'started' },
    dependsOn: [],
    restart: defaultRestart,
    stopSignal: null,
    tty: false,
    ...changes,
  };
}

/** Returns the specs of a Procfile with these entries, in order. */
function plan(names: readonly string[]): readonly Spec[] {
  const entries = names.map((name, index) => ({ name, command: 'true', index, line: index + 1 }));
  const planned = planProcesses(entries, { formation: null, only: [], basePort: 5000, setPorts: true });
  return planned.ok ? planned.value : [];
}

describe('a reload', () => {
  it('touches nothing but what has changed', () => {
    const before = [process('same'), process('command'), process('env'), process('grace'), process('gone')];
    const after = [
      process('fresh'),
      process('grace', { graceMs: 1, restart: { ...defaultRestart, when: 'always' } }),
      process('env', { env: { A: '1', B: '3' } }),
      process('command', { command: 'other' }),
      process('same', { env: { A: '1', B: '2' }, greeting: ['Starting same'] }),
    ];
    expect(planReload(before, after)).toEqual({
      start: ['fresh'],
      stop: ['gone'],
      restart: ['env', 'command'],
      adjust: ['grace'],
      keep: ['same'],
    });
  });

  it('restarts nobody for etcds that come or go beside it', () => {
    const told = process('web', { env: { A: '1', B: '2', CLUSTERCTL_ENDPOINTS: 'http://a:1' } });
    expect(planReload([process('web')], [told]).keep).toEqual(['web']);
  });

  it('restarts no member because it had joined its cluster later', () => {
    const generated = { dataDir: '/data', peerUrl: 'http://127.0.0.1:1' };
    const member = (state: string) => process('etcd1', { generated, env: { ETCD_INITIAL_CLUSTER_STATE: state } });
    expect(planReload([member('existing')], [member('new')]).keep).toEqual(['etcd1']);
  });

  it('puts every process in one place, and does nothing the second time', async () => {
    const specs = fc.uniqueArray(
      fc.record({ name: fc.constantFrom(...'abcdef'), command: fc.constantFrom('x', 'y') }),
      {
        selector: (one) => one.name,
      },
    );
    await fc.assert(
      fc.property(specs, specs, (one, other) => {
        const [before, after] = [one, other].map((list) => list.map(({ name, command }) => process(name, { command })));
        const { start, stop, restart, adjust, keep } = planReload(before ?? [], after ?? []);
        expect([...start, ...restart, ...adjust, ...keep].sort()).toEqual(other.map(({ name }) => name).sort());
        expect([...stop, ...restart, ...adjust, ...keep].sort()).toEqual(one.map(({ name }) => name).sort());
        const again = planReload(after ?? [], after ?? []);
        expect(again.keep.length).toBe(other.length);
      }),
    );
  });

  it('leaves the ports of what runs alone, and gives new entries others', async () => {
    const names = fc.uniqueArray(fc.constantFrom(...'abcdefgh'), { minLength: 1 });
    await fc.assert(
      fc.property(names, names, (before, after) => {
        const running = plan(before);
        const kept = keepPorts(running, plan(after));
        for (const spec of kept) {
          const old = running.find((one) => one.name === spec.name);
          if (old !== undefined) expect(spec.port).toBe(old.port);
          expect(spec.env['PORT']).toBe(String(spec.port));
        }
        expect(new Set(kept.map((spec) => spec.port)).size).toBe(kept.length);
      }),
    );
    expect(keepPorts(plan(['web', 'db']), plan(['new', 'web', 'db'])).map((spec) => spec.port)).toEqual([
      5200, 5000, 5100,
    ]);
    expect(keepPorts([], plan(['web'])).map((spec) => spec.port)).toEqual([5000]);
  });
});

it('restarts a process whose command names a port that has moved', () => {
  const withPort = (port: string) => {
    const env = { CLUSTERCTL_PORT_DB: port };
    return [process('web', { command: 'serve $CLUSTERCTL_PORT_DB', env }), process('other', { env })];
  };
  expect(planReload(withPort('5000'), withPort('5432'))).toMatchObject({ restart: ['web'], keep: ['other'] });
});
