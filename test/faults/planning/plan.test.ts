import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { err } from '../../../src/base/result.ts';
import type { LiveParticipant } from '../../../src/faults/model/live-state.ts';
import { formatFault } from '../../../src/faults/planning/parse.ts';
import { planFault } from '../../../src/faults/planning/plan.ts';
import { isInjection } from '../../../src/faults/table.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { liveProcess, liveMember as member } from '../../support/faults/participants.ts';

const lowest = { below: () => 0 };

const web = liveProcess('web');
/** Three members, of which etcd2 leads, and another process. */
const three = [member('etcd1'), member('etcd2', { role: 'leader' }), member('etcd3'), web];
const five = ['a', 'b', 'c', 'd', 'e'].map((name) => member(name, { role: name === 'c' ? 'leader' : 'follower' }));

/** Returns the plan with its command as words, or the refusal. */
function plan(line: string, processes: readonly LiveParticipant[] = three) {
  const command = faultOf(line);
  const planned = isInjection(command) ? planFault(command, processes, lowest) : err('no plan');
  return planned.ok ? { ...planned.value, command: formatFault(planned.value.command) } : planned.error;
}

/** Returns all links that are cut, as `from>to`. */
function cuts(line: string, processes: readonly LiveParticipant[] = three): readonly string[] | string {
  const planned = plan(line, processes);
  if (typeof planned === 'string') return planned;
  return planned.links?.map(({ from, to }) => `${from}>${to}`).sort() ?? 'no links';
}

describe('the target', () => {
  it.each([
    ['kill leader', 'kill etcd2'],
    ['kill follower', 'kill etcd1'],
    ['kill random', 'kill etcd1'],
    ['kill web', 'kill web'],
    ['pause etcd3', 'pause etcd3'],
    ['move-leader', 'move-leader etcd1'],
    ['move-leader etcd3', 'move-leader etcd3'],
  ])('%s is %s', (line, command) => {
    const planned = plan(line);
    expect(typeof planned === 'string' ? planned : planned.command).toBe(command);
  });

  it('is a process called leader, if there is one', () => {
    const planned = plan('kill leader', [...three, { ...web, name: 'leader' }]);
    expect(planned).toMatchObject({ command: 'kill leader', process: 'leader' });
  });

  it.each([
    ['kill nobody', 'there is no process nobody (processes: etcd1, etcd2, etcd3, web; or leader, follower, random)'],
    [
      'partition --isolate web',
      'web is not an etcd member, so faults on its links need the relay: start the run with --links, or startCluster({ links: true })',
    ],
    ['move-leader etcd2', 'etcd2 is already the leader: name another member'],
    ['partition --link leader=etcd2', 'leader and etcd2 are both etcd2: a link needs two different ends'],
    ['partition --ring', 'a ring needs four members or more: a smaller ring would not cut any link'],
    [
      'partition --halves etcd1,etcd2,etcd3',
      'one half of the partition is empty: name some of the members, but not all',
    ],
  ])('%s is refused', (line, error) => expect(plan(line)).toBe(error));

  it('depends on which members are running', () => {
    const noLeader = three.map((participant) =>
      participant.name === 'etcd2' ? member('etcd2', { paused: true }) : participant,
    );
    expect(plan('kill leader', noLeader)).toBe('the cluster has no leader: wait for an election, or name a member');
    expect(plan('pause etcd2', noLeader)).toBe('etcd2 is already paused: resume it first');
    const down = [member('etcd1', { state: 'stopped' }), member('etcd2', { role: 'leader' })];
    expect(plan('kill etcd1', down)).toBe('etcd1 is not running');
    expect(plan('move-leader etcd1', down)).toBe('etcd1 is not running');
    expect(plan('move-leader', down)).toBe('etcd2 is the only running voter: start another one first');
    expect(plan('kill leader', [web])).toMatch(/^there is no leader, because the run has no cluster/);
    for (const line of ['kill random', 'rolling-restart']) {
      expect(plan(line, [{ ...web, name: 'task', state: 'stopped' }, web])).toMatchObject({ targets: ['web'] });
      expect(plan(line, [{ ...web, state: 'stopped' }])).toContain('no process is running');
    }
    // A member that is paused or starting cannot say to which cluster it belongs.
    const silent = three.map((participant) =>
      participant.name === 'etcd3' ? member('etcd3', { paused: true, clusterId: undefined }) : participant,
    );
    expect(cuts('partition --isolate etcd3', silent)).toHaveLength(4);
    expect(cuts('partition --isolate etcd1', silent)).toHaveLength(4);
    expect(plan('partition --isolate etcd1', [member('etcd1')])).toContain('a cluster of one member has no links');
  });

  it('must be explicit if there are two clusters', () => {
    const two = [
      ...three,
      member('other1', { clusterId: 'c2', role: 'leader' }),
      member('other2', { clusterId: 'c2' }),
    ];
    expect(plan('kill leader', two)).toBe('there are 2 clusters: name the members');
    expect(plan('partition --halves', two)).toBe('there are 2 clusters: name the members');
    expect(cuts('partition --isolate other1', two)).toEqual(['other1>other2', 'other2>other1']);
    expect(plan('partition --link etcd1=other1', two)).toContain('etcd1 and other1 are members of different clusters');
    expect(plan('move-leader other2', two)).toMatchObject({ text: 'other1 hands leadership to other2' });
  });

  it('leaves out members that are cut off, where that matters', () => {
    const cut = [
      member('etcd1', { cutFrom: new Set(['etcd2', 'etcd3']) }),
      member('etcd2', { role: 'leader', cutFrom: new Set(['etcd1']) }),
      member('etcd3', { cutFrom: new Set(['etcd1']) }),
    ];
    expect(plan('move-leader', cut)).toMatchObject({ command: 'move-leader etcd3' });
    expect(plan('replace etcd1', cut)).toMatchObject({ command: 'replace etcd1' });
    const refusal = 'without etcd3, no member reaches a quorum: heal the links between the others first';
    expect([plan('replace etcd3', cut), plan('remove etcd3', cut)]).toEqual([refusal, refusal]);
    expect(plan('damage etcd3 --wal', cut)).toMatchObject({ targets: ['etcd3'] });
  });

  it('assigns a member that was never observed to the only cluster', () => {
    const young = [member('etcd1', { role: 'leader' }), member('etcd2', { clusterId: undefined, state: 'stopped' })];
    expect(cuts('partition --isolate leader', young)).toEqual(['etcd1>etcd2', 'etcd2>etcd1']);
  });
});

describe('what a partition cuts', () => {
  it.each([
    ['--isolate etcd1', ['etcd1>etcd2', 'etcd1>etcd3', 'etcd2>etcd1', 'etcd3>etcd1']],
    ['--link etcd1>etcd2', ['etcd1>etcd2']],
    ['--link leader=etcd1', ['etcd1>etcd2', 'etcd2>etcd1']],
    ['--bridge etcd2', ['etcd1>etcd3', 'etcd3>etcd1']],
    ['--halves', ['etcd1>etcd3', 'etcd2>etcd3', 'etcd3>etcd1', 'etcd3>etcd2']],
    ['--leader-outbound', ['etcd2>etcd1', 'etcd2>etcd3']],
    ['--leader-inbound', ['etcd1>etcd2', 'etcd3>etcd2']],
    ['--majority', ['etcd1>etcd3', 'etcd2>etcd3', 'etcd3>etcd1', 'etcd3>etcd2']],
    ['--minority', ['etcd1>etcd2', 'etcd2>etcd1', 'etcd2>etcd3', 'etcd3>etcd2']],
  ])('of three members with %s', (flags, links) => expect(cuts(`partition ${flags}`)).toEqual(links));

  it('of five: a ring leaves each two neighbours, a bridge connects two halves', () => {
    expect(cuts('partition --ring', five)).toEqual(
      ['a>c', 'a>d', 'b>d', 'b>e', 'c>e', 'c>a', 'd>a', 'd>b', 'e>b', 'e>c'].sort(),
    );
    expect(cuts('partition --bridge c', five)).toEqual(['a>d', 'a>e', 'b>d', 'b>e', 'd>a', 'd>b', 'e>a', 'e>b'].sort());
    expect(plan('partition --minority', five)).toMatchObject({
      command: 'partition --halves a,c',
      text: '{a, c} against {b, d, e}',
    });
  });

  it('has a description, and arguments that reproduce it', () => {
    expect(plan('partition --isolate leader --mode reset')).toMatchObject({
      command: 'partition --isolate etcd2 --mode reset',
      text: 'etcd2 is cut off from etcd1, etcd3',
      targets: ['etcd2'],
    });
    expect(plan('partition --link leader>follower,etcd1=etcd3 --messages MsgApp')).toMatchObject({
      command: "partition --link 'etcd2>etcd1,etcd1=etcd3' --messages MsgApp",
      text: 'cut: etcd2 to etcd1, etcd1 and etcd3 (MsgApp only)',
      targets: ['etcd2', 'etcd1', 'etcd3'],
    });
    expect(plan('partition --leader-outbound')).toMatchObject({
      command: "partition --link 'etcd2>etcd1,etcd2>etcd3'",
      text: 'etcd2 is not heard by etcd1, etcd3',
    });
    expect(plan('delay 50ms±20ms --member leader')).toMatchObject({
      command: 'delay 50ms±20ms --member etcd2',
      text: 'all links of etcd2: late by 50ms±20ms',
    });
    expect(plan('loss 2.5%')).toMatchObject({ command: 'loss 2.5%', text: 'all links: losing 2.5% of all messages' });
    expect(plan('disk leader --slow 200ms --fail EIO')).toMatchObject({
      command: 'disk --slow 200ms --fail EIO etcd2',
      text: 'syncs of etcd2 take 200ms longer and fail with EIO',
    });
  });

  it("is the same when the plan's arguments are reused after a leader change", async () => {
    const shapes = [
      '--isolate leader',
      '--isolate follower',
      '--halves',
      '--halves c,a',
      '--bridge leader',
      '--ring',
      '--link leader>a,b=e',
      '--leader-outbound',
      '--leader-inbound',
      '--majority',
      '--minority',
    ];
    await fc.assert(
      fc.property(fc.constantFrom(...shapes), fc.constantFrom('a', 'd', 'e'), (shape, next) => {
        const first = plan(`partition ${shape}`, five);
        if (typeof first === 'string') throw new Error(first);
        const later = five.map(({ name }) => member(name, { role: name === next ? 'leader' : 'follower' }));
        expect(cuts(first.command.replaceAll("'", ''), later)).toEqual(cuts(`partition ${shape}`, five));
      }),
    );
  });
});

describe('a plan', () => {
  it.each([
    [
      'kill leader --tear-wal',
      'kill etcd2 --tear-wal',
      /^etcd2 is killed .*, leaves an unfinished record in its log, and stays down$/,
    ],
    ['disk --full leader', 'disk --full etcd2', /^the disk of etcd2 is full$/],
    ['clock --jump -1h leader', 'clock --jump -1h0m0s etcd2', /^the clock of etcd2 is 1h0m0s behind$/],
    ['clock --drift 5% leader', 'clock --drift 5% etcd2', /^the clock of etcd2 is 5% too fast$/],
    ['damage leader --wipe --for 2s', 'damage etcd2 --wipe --for 2s', /^etcd2 has lost all of its data for 2s$/],
    ['replace leader --learner', 'replace etcd2 --learner', /^etcd2 is replaced by a new member without data/],
    ['elections', 'elections --every 1s', /^the cluster gets another leader every 1s$/],
    ['throttle web 5%', 'throttle web 5%', /^web runs for 5% of the time$/],
    ['limit web --files', 'limit web --files=0', /^web can open no more files or connections$/],
    ['delay 5ms --flap 1s', 'delay 5ms --flap 1s', /^all links: late by 5ms, on and off every 1s$/],
  ])('%s', (line, command, text) => {
    const planned = plan(line);
    if (typeof planned === 'string') throw new Error(planned);
    expect(planned.command).toBe(command);
    expect(planned.text).toMatch(text);
    // The words inject the same fault again.
    expect(plan(command)).toEqual(planned);
  });

  it('does not wake up a paused process in order to throttle it', () => {
    expect(plan('throttle web 50%', [{ ...web, paused: true }])).toBe('web is paused: resume it first');
  });

  it('is a refusal if no quorum would be left, unless it is forced', () => {
    const two = three.map((participant) =>
      participant.name === 'etcd3' ? { ...participant, state: 'stopped' as const } : participant,
    );
    for (const line of ['damage etcd1 --wal', 'replace etcd1', 'remove etcd1', 'outdate etcd1']) {
      expect(plan(line, two)).toBe('without etcd1, 1 of 3 members run, but a quorum is 2: start the others first');
      expect(typeof plan(line)).toBe('object');
    }
    expect(typeof plan('damage etcd1 --wal --force', two)).toBe('object');
  });
});

describe('beside a declared cluster', () => {
  const declared = (name: string, role: 'leader' | 'follower' | null, cluster = 'db'): LiveParticipant => ({
    ...liveProcess(name, { cluster, role: role ?? undefined }),
    relay: { servers: ['pg1', 'pg2', 'pg3', 'etcd1'].filter((other) => other !== name), used: [] },
  });
  const both = [...three, declared('pg1', null), declared('pg2', 'leader'), declared('pg3', 'follower')];

  it.each([
    ['kill leader', 'kill pg2'],
    ['kill follower', 'kill pg3'],
    ['kill random', 'kill pg1'],
    ['kill leader:db', 'kill pg2'],
    ['kill leader:etcd', 'kill etcd2'],
    ['move-leader', 'move-leader etcd1'],
  ])('%s means %s', (line, command) => expect(plan(line, both)).toMatchObject({ command }));

  it('lists the available clusters', () => {
    expect(plan('kill leader:x', both)).toBe('there is no cluster x (clusters: db, etcd)');
    expect(plan('defrag leader', both)).toBe(
      'pg2 is not an etcd member (members: etcd1, etcd2, etcd3, or leader:etcd)',
    );
    expect(plan('kill leader', [...both, declared('n1', 'leader', 'nats')])).toContain('as in leader:db');
  });

  it('cuts its leader off from the etcds too, and applies partition shapes to its members', () => {
    expect(cuts('partition --isolate leader', both)).toContain('pg2>etcd1');
    expect(cuts('partition --halves', both)).toEqual(['pg1>pg3', 'pg2>pg3', 'pg3>pg1', 'pg3>pg2']);
    const outbound = [
      { to: 'pg1', isRelayed: true },
      { to: 'pg3', isRelayed: true },
    ];
    expect(plan('partition --leader-outbound', both)).toMatchObject({ links: outbound });
  });
});
