/** Carries out the faults of a scenario, and ends them when their time is over. */
import { unreachable } from '../../../src/base/assert.ts';
import type { Cluster } from '../cluster.ts';
import type { Fall, Fault, PlannedFault } from '../scenario.ts';
import type { Machine } from '../world/machine.ts';
import { fallWhen, unrest } from './ambushes.ts';
import { strand } from './strand.ts';

/** How long a machine stays down that was ended during an operation. */
const restMs = 200;

/** How long before a machine returns the others write what it will get in a snapshot. A slow disk needs most of that time. */
const writesAheadMs = 1_000;

export function planFaults(cluster: Cluster, faults: readonly PlannedFault[]): void {
  for (const { atMs, fault } of faults) {
    cluster.world.after(atMs - cluster.world.nowMs, () => {
      cluster.tell(null, () => describe(fault));
      carryOut(cluster, fault);
    });
  }
}

export function carryOut(cluster: Cluster, fault: Fault): void {
  const { world, network, machines } = cluster;
  switch (fault.type) {
    case 'kill':
      onTarget(cluster, fault, (machine) =>
        machine.after(fault.steps, () => {
          cluster.kill(machine, fault.power);
          endAgain(cluster, machine, fault.again, fault.power);
          world.after(fault.forMs, () => cluster.start(machine));
        }),
      );
      return;
    case 'stop':
      onTarget(cluster, fault, (machine) => stopFor(cluster, machine, fault.forMs));
      return;
    case 'killInstalling':
      onTarget(cluster, fault, (machine) => {
        const power = fault.by === 'losePower';
        cluster.kill(machine, power);
        if (fault.writes > 0) world.after(fault.forMs - writesAheadMs, () => putMany(cluster, fault.writes));
        world.after(fault.forMs, () => cluster.start(machine));
        cluster.onSnapshot.set(machine, () => {
          if (fault.by === 'failDisk') machine.after(fault.steps, () => cluster.failDisk(machine, 'EIO'));
          else if (fault.by === 'stop') machine.after(fault.steps, () => stopFor(cluster, machine, restMs));
          else endIn(cluster, machine, fault.steps, power);
        });
      });
      return;
    case 'fallWhen':
      fallWhen(cluster, fault, (machine) => fall(cluster, machine, fault.by, fault.forMs));
      if (fault.moment === 'handover') carryOut(cluster, { type: 'transfer', to: 'follower' });
      return;
    case 'unrest':
      unrest(cluster, fault, (machine) => fall(cluster, machine, fault.by, fault.downMs));
      return;
    case 'hoard': {
      const leader = cluster.leader();
      if (leader === null) return;
      carryOut(cluster, { type: 'isolate', target: leader.number, ways: 'both', forMs: fault.forMs });
      putMany(cluster, fault.writes, leader);
      return;
    }
    case 'split': {
      const first = cluster.leader()?.number ?? 0;
      const isWithLeader = ({ number }: Machine) =>
        (number - first + machines.length) % machines.length <= fault.others;
      for (const one of machines.filter(isWithLeader)) {
        for (const other of machines.filter((machine) => !isWithLeader(machine))) {
          cutFor(cluster, one.number, other.number, fault.forMs);
          cutFor(cluster, other.number, one.number, fault.forMs);
        }
      }
      return;
    }
    case 'strand':
      strand(cluster, fault, (target) =>
        carryOut(cluster, { type: 'isolate', target, ways: 'both', forMs: fault.forMs }),
      );
      return;
    case 'blackout': {
      const down = machines.filter(({ isRunning }) => isRunning);
      for (const machine of down) cluster.kill(machine, true);
      for (const [position, machine] of down.entries())
        world.after((fault.forMs * (position + 1)) / down.length, () => cluster.start(machine));
      return;
    }
    case 'pause':
      onTarget(cluster, fault, (machine) => {
        machine.pause();
        world.after(fault.forMs, () => machine.resume());
      });
      return;
    case 'isolate':
      onTarget(cluster, fault, ({ number }) => {
        for (const other of machines) {
          if (other.number === number) continue;
          if (fault.ways !== 'in') cutFor(cluster, number, other.number, fault.forMs);
          if (fault.ways !== 'out') cutFor(cluster, other.number, number, fault.forMs);
        }
      });
      return;
    case 'cut':
      onLink(cluster, fault, (from, to) => cutFor(cluster, from, to, fault.forMs));
      return;
    case 'slowLink':
      onLink(cluster, fault, (from, to) => {
        network.slow(from, to, fault.extraMs);
        world.after(fault.forMs, () => network.slow(from, to, 0));
      });
      return;
    case 'slowDisk':
      onTarget(cluster, fault, (machine) => {
        machine.slowDisks.add(fault);
        world.after(fault.forMs, () => machine.slowDisks.delete(fault));
      });
      return;
    case 'failDisk':
      onTarget(cluster, fault, (machine) =>
        machine.after(fault.steps, () => {
          cluster.failDisk(machine, fault.code);
          endAgain(cluster, machine, fault.again, true);
        }),
      );
      return;
    case 'jumpClock':
      onTarget(cluster, fault, (machine) => {
        machine.wallAheadMs += fault.byMs;
      });
      return;
    case 'transfer': {
      const [leader, to] = [cluster.leader(), cluster.target(fault.to)];
      if (leader !== null && to !== null) cluster.moveLeader(leader, to);
      return;
    }
    case 'defragment':
      onTarget(cluster, fault, (machine) => {
        machine.runMember((member) => void member.defragment());
        if (fault.again !== null) endIn(cluster, machine, fault.again, true);
      });
      return;
    case 'downgrade':
      onTarget(cluster, fault, (machine) => {
        machine.runMember((member) => void member.enableDowngrade(member.release.name === '3.7' ? '3.6' : '3.5'));
        world.after(fault.forMs, () => cluster.cancelDowngrade());
      });
      return;
    case 'addMember':
      void cluster.addMember(fault.isLearner);
      return;
    case 'promoteMember': {
      const learner = cluster.members().find(({ isLearner }) => isLearner);
      if (learner !== undefined) cluster.leader()?.runMember((member) => void member.promoteMember(learner.id));
      return;
    }
    case 'removeMember':
      onTarget(cluster, fault, ({ memberId }) =>
        cluster.leader()?.runMember((member) => {
          // Some members must remain when one is down permanently. One that has not started cannot join once the members have changed.
          const started = member.membership.votingMembers().filter(({ name }) => name !== '');
          if (started.length > 2) void member.removeMember(memberId);
        }),
      );
      return;
    default:
      unreachable(fault);
  }
}

/** Writes many values at once at one member. */
function putMany(cluster: Cluster, count: number, machine = cluster.leader() ?? cluster.running()[0]): void {
  if (machine === undefined) return;
  for (let i = 0; i < count; i++) cluster.put(machine, 'hoard', `${i}`);
}

function fall(cluster: Cluster, { number: target }: Machine, by: Fall, forMs: number): void {
  if (by === 'pause' || by === 'stop') carryOut(cluster, { type: by, target, forMs });
  else if (by === 'isolate') carryOut(cluster, { type: 'isolate', target, ways: 'both', forMs });
  else carryOut(cluster, { type: 'kill', target, power: by === 'losePower', steps: 0, again: null, forMs });
}

/** Describes a fault, such as "kill target=leader power=true forMs=300". */
function describe({ type, ...rest }: Fault): string {
  return [type, ...Object.entries(rest).map(([name, value]) => `${name}=${value}`)].join(' ');
}

function stopFor(cluster: Cluster, machine: Machine, forMs: number): void {
  machine.stop(() => cluster.world.after(forMs, () => cluster.start(machine)));
}

/** Ends the machine for a moment, after `steps` steps. */
function endIn(cluster: Cluster, machine: Machine, steps: number, power: boolean): void {
  machine.after(steps, () => {
    cluster.kill(machine, power);
    cluster.world.after(restMs, () => cluster.start(machine));
  });
}

/** Does the same after the machine's next start. Null means never. */
function endAgain(cluster: Cluster, machine: Machine, steps: number | null, power: boolean): void {
  if (steps !== null) cluster.onStart.set(machine, () => endIn(cluster, machine, steps, power));
}

function onTarget(
  cluster: Cluster,
  { target }: Extract<Fault, { readonly target: unknown }>,
  action: (machine: Machine) => void,
): void {
  const machine = cluster.target(target);
  if (machine !== null) action(machine);
}

function onLink(
  cluster: Cluster,
  { from, to }: Extract<Fault, { readonly from: unknown }>,
  action: (from: number, to: number) => void,
): void {
  const [one, other] = [cluster.target(from), cluster.target(to)];
  if (one !== null && other !== null && one !== other) action(one.number, other.number);
}

function cutFor({ world, network }: Cluster, from: number, to: number, forMs: number): void {
  network.cut(from, to);
  world.after(forMs, () => network.restore(from, to));
}
