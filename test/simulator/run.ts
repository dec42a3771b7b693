/** Runs a scenario: faults and clients for a while. Then everything is healed, and the cluster must agree and continue. */
import { setImmediate } from 'node:timers/promises';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import type { Random } from '../../src/base/ports.ts';
import { hasCompacted } from './checks/state-checks.ts';
import { Clients } from './clients/clients.ts';
import { LockClients } from './clients/lock-clients.ts';
import { MaintenanceClients } from './clients/maintenance-clients.ts';
import { UserClients } from './clients/user-clients.ts';
import { WatchClients } from './clients/watch-clients.ts';
import { Cluster } from './cluster.ts';
import { runEpisode } from './episodes/run-episode.ts';
import { planFaults } from './faults/faults.ts';
import { oneOf } from './one-of.ts';
import type { Scenario } from './scenario.ts';
import { tryCrashes } from './trials/disk-trial.ts';
import { tryLateEffects } from './trials/late-trial.ts';
import { outliveLeases, tryHandovers } from './trials/lease-trial.ts';
import { tryLogs } from './trials/log-trial.ts';
import { tryMaintenance } from './trials/maintenance-trial.ts';
import { tryMembers } from './trials/members-trial.ts';
import { tryOperators, tryOperatorsAgain } from './trials/operators-trial.ts';
import { tryReplacement } from './trials/replacement-trial.ts';
import { tryTenants } from './trials/tenant-trial.ts';
import { tryTornLogs } from './trials/torn-log-trial.ts';
import { Violation } from './violation.ts';

export interface Outcome {
  readonly seed: number;
  readonly violation: Violation | null;
  /** In virtual milliseconds. */
  readonly tookMs: number;
  readonly events: number;
  /** Two runs with the same digest are identical. */
  readonly digest: number;
  readonly elections: number;
  readonly requests: number;
  readonly acknowledged: number;
  readonly reads: number;
  /** The events that watchers got. */
  readonly watched: number;
  /** How often a client has got a lock, and how many requests have succeeded with a token. */
  readonly locks: number;
  readonly authorized: number;
}

/**
 * If a healed cluster does not agree within this time plus this many election time-outs, it never will. It may take several elections,
 * because it is random which of two candidates campaigns first.
 */
const recoveryMs = 10_000;
const recoveryElections = 30;
/** The longest time between two requests for maintenance. */
const choreGapMaxMs = 3_000;
/** The steps of a new member until it takes part in elections, and some more. */
const firstSteps = 80;
/** The most steps of a member that has just got its log. */
const stepsWithLog = 3;
/** How long a machine that has lost power then stays down. */
const darkMs = 200;
/** How long it takes until the last machine is down. */
const powerLossMs = 1_000;

export async function runScenario(scenario: Scenario, trace: Cluster['trace'] = null): Promise<Outcome> {
  const cluster = await Cluster.found(scenario);
  cluster.trace = trace;
  const crash = (error: unknown): void => cluster.checks.crashed(error);
  process.on('unhandledRejection', crash);
  try {
    const counts = await play(cluster, scenario);
    const episode = await playEpisode(cluster, scenario);
    // Node reports rejections that nobody has handled only when its event loop gets a turn.
    await setImmediate();
    const { checks, world, digest } = cluster;
    return {
      seed: scenario.seed,
      violation: checks.violation ?? episode?.checks.violation ?? null,
      tookMs: world.nowMs,
      events: world.events,
      digest: (digest ^ (episode?.digest ?? 0)) >>> 0,
      elections: checks.raft.elections,
      acknowledged: checks.clients.acknowledgedWrites,
      reads: checks.clients.reads,
      ...counts,
    };
  } finally {
    process.off('unhandledRejection', crash);
  }
}

/** In the trace, the episode's time continues that of the main part. */
async function playEpisode(
  { checks, trace, world }: Cluster,
  { episode, seed, recovery }: Scenario,
): Promise<Cluster | null> {
  if (episode === null || checks.violation !== null) return null;
  return runEpisode(episode, seed, trace && ((event) => trace({ ...event, atMs: world.nowMs + event.atMs })), recovery);
}

async function play(
  cluster: Cluster,
  scenario: Scenario,
): Promise<Pick<Outcome, 'requests' | 'watched' | 'locks' | 'authorized'>> {
  if (scenario.fallsAtFounding)
    fallAtFounding(cluster, seededRandom(scenario.seed + 10), seededRandom(scenario.seed + 12));
  const clients = new Clients(cluster, seededRandom(scenario.seed + 3), scenario);
  clients.begin(scenario.durationMs);
  const watches = new WatchClients(cluster, seededRandom(scenario.seed + 5), scenario.keys);
  const maintenance = new MaintenanceClients(cluster, seededRandom(scenario.seed + 8));
  if (scenario.hasMaintenance) maintenance.begin(scenario.durationMs, choreGapMaxMs);
  const locks = new LockClients(cluster, seededRandom(scenario.seed + 14));
  if (scenario.hasLocks) locks.begin();
  const users = new UserClients(cluster, seededRandom(scenario.seed + 15), scenario.keys);
  if (scenario.logins !== null) users.begin();
  planFaults(cluster, scenario.faults);
  await cluster.run(scenario.durationMs);
  if (scenario.losesPower && cluster.checks.violation === null)
    await losePower(cluster, seededRandom(scenario.seed + 4));
  for (const group of [clients, watches, locks, users]) group.stop();
  const withinMs = recoveryMs + recoveryElections * scenario.elections.timeoutMs;
  /** Waits until all agree after this, unless there is a violation. */
  const settle = async (stage?: () => Promise<void>): Promise<void> => {
    if (cluster.checks.violation === null) await stage?.();
    if (cluster.checks.violation === null) await agree(cluster, watches, locks, withinMs);
  };
  await settle();
  if (scenario.losesQuorum) await settle(() => loseQuorum(cluster, seededRandom(scenario.seed + 16)));
  watches.close();
  // The services of locks watch, too.
  if (!scenario.hasLocks) cluster.checks.verify(() => watches.checkClosed());
  if (scenario.trial !== null)
    await settle(async () => {
      await tryOut(cluster, clients, scenario);
      if (scenario.triesMaintenance) await tryMaintenance(cluster, maintenance, seededRandom(scenario.seed + 9));
    });
  if (scenario.visitors !== null) await settle(() => visit(cluster, scenario));
  if (scenario.outlivesLeases) await outliveLeases(cluster, scenario.elections.timeoutMs);
  if (scenario.triesLateEffects)
    await settle(() => tryLateEffects(cluster, seededRandom(scenario.seed + 13), scenario.elections.timeoutMs));
  return { requests: clients.requests, watched: watches.events, locks: locks.wins, authorized: users.accepted };
}

/** Lets people do in some runs what they do every day, in a healthy cluster, where everything must happen in time. */
async function visit(cluster: Cluster, { visitors, operatorsReturn, seed, elections }: Scenario): Promise<void> {
  const random = seededRandom(seed + 7);
  if (visitors === 'operators') await tryOperators(cluster, random, elections.timeoutMs);
  else if (visitors === 'tenants') await tryTenants(cluster, random, elections.timeoutMs);
  if (operatorsReturn) await tryOperatorsAgain(cluster, seededRandom(seed + 11), elections.timeoutMs);
}

/** Puts a healthy cluster into situations that faults at random times hardly ever cause. */
async function tryOut(cluster: Cluster, clients: Clients, { trial, seed, elections }: Scenario): Promise<void> {
  cluster.tell(null, () => `trial of ${trial}`);
  const random = seededRandom(seed + 6);
  if (trial === 'handovers') await tryHandovers(cluster, random, elections.timeoutMs);
  else if (trial === 'members') await tryMembers(cluster, random, elections.timeoutMs);
  else if (trial === 'logs') await tryLogs(cluster, random, elections);
  else {
    await tryCrashes(cluster, clients, random);
    await tryReplacement(cluster, random);
    await tryTornLogs(cluster, seededRandom(seed + 12));
  }
}

/** Makes each machine lose power during the first steps of its member, or of the cluster. For some, that is right after they have a log. */
function fallAtFounding(cluster: Cluster, random: Random, more: Random): void {
  for (const machine of cluster.founders()) {
    const fall = (): void => {
      cluster.kill(machine, true);
      cluster.world.after(darkMs, () => cluster.start(machine));
    };
    machine.after(random.below(firstSteps), fall);
    if (more.below(2) === 0) cluster.onOpened.set(machine, () => machine.after(more.below(stepsWithLog), fall));
  }
}

/** Makes all machines lose power at about the same time, each in the middle of something. */
async function losePower(cluster: Cluster, random: Random): Promise<void> {
  const running = cluster.machines.filter((machine) => machine.isRunning);
  for (const machine of running) machine.after(random.below(60), () => cluster.kill(machine, true));
  await cluster.run(cluster.world.nowMs + powerLossMs);
  for (const machine of running) if (machine.isRunning) cluster.kill(machine, true);
}

/** Ends all machines for good except that of one follower, which starts again as the only member. */
async function loseQuorum(cluster: Cluster, random: Random): Promise<void> {
  const members = cluster.memberMachines();
  const survivor = oneOf(
    members.filter((machine) => machine !== cluster.leader()),
    random,
  );
  const { appliedIndex } = cluster.checks.raft;
  // Entries that the survivor does not know to be committed would be lost, against all promises of Raft.
  if (survivor?.config == null || members.some(({ member }) => member?.raftView().lastIndex !== appliedIndex)) return;
  for (const machine of cluster.machines.filter((one) => one !== survivor)) {
    cluster.kill(machine, true);
    machine.config = null;
  }
  survivor.config = { ...survivor.config, forceNewCluster: true };
  survivor.stop();
  await cluster.run(cluster.world.nowMs + recoveryMs, () => !survivor.isRunning);
}

/** Checks liveness after all faults have ended: a write through every member is acknowledged, and then all members have the same state. */
async function agree(cluster: Cluster, watches: WatchClients, locks: LockClients, withinMs: number): Promise<void> {
  cluster.tell(null, () => 'all is healed');
  const { world } = cluster;
  const written = new Set<string>();
  // Only members are promised events and answers. One that was removed while nobody reached it does not know that, and gets no further
  // entries. Its peers tell it to stop when it dials them (`server/peer/stream-reader.ts`), but the simulated links do not dial.
  const missing = (): string | null => {
    if (written.size === 0) return 'no member accepts a write';
    const index = cluster.checks.raft.appliedIndex;
    const members = cluster.memberMachines();
    for (const { name, member, services } of members) {
      if (!written.has(name) || services?.isOpen !== true) return `${name} accepts no write`;
      if (member?.appliedIndex() !== index || !hasCompacted(member)) return `${name} does not catch up`;
      if (member.watchable.slowWatchers + member.watchable.pendingEvents > 0) return `${name} has slow watchers`;
    }
    if (!locks.areDone()) return 'clients wait for a lock';
    return watches.areDone(members) ? null : 'watchers wait for events or progress';
  };
  const isOver = (): boolean => missing() === null;
  let hasAgreed = false;
  const retry = (): void => {
    if (hasAgreed || isOver()) return;
    cluster.heal();
    cluster.disarm();
    for (const machine of cluster.machines) {
      if (written.has(machine.name)) continue;
      cluster.put(machine, 'last', machine.name, () => written.add(machine.name));
    }
    world.after(500, retry);
  };
  retry();
  await cluster.run(world.nowMs + withinMs, isOver);
  hasAgreed = true;
  cluster.checks.verify(() => {
    if (!isOver()) throw new Violation('progress', `${withinMs} ms after all is healed, ${missing()}`);
    cluster.checks.clients.checkSettled(
      world.nowMs,
      cluster.memberMachines().map(({ member }) => member),
    );
    cluster.checks.clients.checkRepeated();
    for (const machine of cluster.running()) cluster.checks.states.checkAtEnd(machine);
  });
}
