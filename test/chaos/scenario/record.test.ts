import { describe, expect, it } from 'vitest';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { leftOut, recordedScenario } from '../../../src/chaos/scenario/record.ts';
import type { FaultFacts, RunEvent } from '../../../src/supervisor/observe/model.ts';

const members = ['etcd1', 'etcd2', 'etcd3'];
const leads = (atMs: number, to: string): RunEvent => ({
  type: 'leader-changed',
  atMs,
  cluster: 'c',
  from: null,
  to,
  term: 2,
  downtimeMs: null,
});

function injected(id: string, atMs: number, command: string, ...targets: readonly string[]): RunEvent {
  const fault: FaultFacts = {
    id,
    type: command.split(' ')[0] ?? '',
    delayMs: null,
    command,
    text: command,
    targets,
    links: [],
    injectedMs: atMs,
    effectiveMs: null,
    healsMs: null,
  };
  return { type: 'fault-injected', atMs: atMs + 5, fault };
}
const healed = (id: string, atMs: number): RunEvent => ({ type: 'fault-healed', atMs, id, command: '' });
const exited = (atMs: number, name: string): RunEvent => ({ type: 'member-exited', atMs, name, code: 0, signal: null });
const started = (atMs: number, name: string): RunEvent => ({ type: 'member-started', atMs, name, pid: 1 });

describe('a recorded scenario', () => {
  it('does again what was done, to whoever has the same role', () => {
    const text = recordedScenario(
      [
        leads(0, 'etcd1'),
        exited(10_001, 'etcd1'),
        injected('f1', 10_000, 'kill etcd1 --for 3s', 'etcd1'),
        leads(10_400, 'etcd2'),
        healed('f1', 13_020),
        started(13_100, 'etcd1'),
        injected('f2', 14_000, "partition --link 'etcd2>etcd3'", 'etcd2', 'etcd3'),
        exited(15_000, 'etcd3'),
        started(15_210, 'etcd3'),
        injected('f3', 16_000, 'move-leader etcd3', 'etcd2', 'etcd3'),
        healed('f3', 16_010),
      ],
      members,
    );
    expect(text).toBe(`# yaml-language-server: $schema=./chaos.schema.json
cluster: { members: 3 }
steps:
  - { at: 0s, fault: kill leader, for: 3s }
  - { at: 4s, fault: "partition --link 'etcd2>etcd3'" }
  - { at: 5s, fault: stop follower, for: 200ms }
  - { at: 6s, fault: move-leader }
expect: { lostWrites: 0, linearizable: true }
`);
    expect(parseScenario('a.yaml', text ?? '').ok).toBe(true);
  });

  it('does not take the etcd that leads for a follower when another cluster has changed its leader', () => {
    const events = [leads(0, 'etcd1'), leads(5, 'pg2'), injected('f1', 10, 'kill etcd1', 'etcd1')];
    expect(recordedScenario(events, members)).toContain('fault: kill leader');
  });

  it('gives a time only to what lasts, and leaves words alone that contain a name', () => {
    const text = recordedScenario(
      [
        ...[leads(0, 'a'), injected('f1', 1000, 'pause a', 'a'), healed('f1', 3000)],
        ...[injected('f2', 4000, 'compact', 'a', 'b'), healed('f2', 4010)],
      ],
      ['a', 'b'],
    );
    expect(text?.match(/fault: .*/g)).toEqual(['fault: pause leader, for: 2s }', 'fault: compact }']);
  });

  it('names members as its own cluster does, and leaves out what was done to other processes', () => {
    const events = [
      injected('f1', 1000, 'partition --halves a,b', 'a', 'b', 'c'),
      injected('f2', 2000, 'kill web', 'web'),
      exited(2001, 'web'),
      exited(3000, 'a'),
    ];
    const text = recordedScenario(events, ['a', 'b', 'c']);
    expect(text?.match(/fault: .*/g)).toEqual(['fault: "partition --halves etcd1,etcd2" }', 'fault: stop etcd1 }']);
    expect(leftOut(events, ['a', 'b', 'c'])).toEqual(['kill web']);
  });

  it('has the stop of a member that a fault has only slowed down, and a limit of any size', () => {
    const slowed = [injected('f1', 0, 'throttle a 5%', 'a'), exited(1000, 'a')];
    const text = recordedScenario([...slowed, injected('f2', 2000, 'limit b --memory=1048576K', 'b')], ['a', 'b']);
    expect(text?.match(/(?<=fault: ).*(?= })/g)).toEqual([
      'throttle etcd1 5%',
      'stop etcd1',
      '"limit etcd2 --memory=1G"',
    ]);
  });

  it('does not exist if nothing was done', () => {
    expect(recordedScenario([leads(0, 'etcd1')], members)).toBeNull();
  });
});
