/** In a run without the tap, samples the sockets of a declared cluster while links between its members have faults. */
import { system } from '../../../base/system/system.ts';
import type { Relay } from '../../../faults/links/relay.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { clustersWithOwnAddresses } from '../../../run/addresses/own-addresses.ts';
import { type FaultFacts, isMember } from '../../../supervisor/observe/model.ts';
import type { Check } from '../check.ts';
import type { StepContext } from '../context/step-context.ts';
import { type Cut, type CutSample, isMisrouted, type PeerConnection, whyUnverified } from '../faults/cut-evidence.ts';
import { pause } from '../waits.ts';

/** A sample runs ps and lsof on macOS. Most cuts of a sequence are over before the first one. */
const sampleMs = 700;

/** Has no verdict of its own: it adds its evidence to the timeline of faults, which the checks of progress ask. */
export class CutWatch implements Check {
  readonly #context: StepContext;
  readonly #leave: () => void;
  readonly #watches: Promise<void>[] = [];
  /** Aborts when the faults on links change. */
  #period = new AbortController();

  constructor(context: StepContext) {
    this.#context = context;
    this.#leave = context.faults.follow({
      onInjected: ({ fault }) => this.#onChange(fault),
      onHealed: ({ fault }) => this.#onChange(fault),
    });
  }

  async close(): Promise<void> {
    this.#leave();
    this.#period.abort();
    await Promise.all(this.#watches);
  }

  #onChange(changed: FaultFacts): void {
    const { run, faults } = this.#context;
    if (changed.links.length === 0 || run.relay === null) return;
    this.#period.abort();
    this.#period = new AbortController();

    const active = faults.timeline.active.map(({ fault }) => fault);
    for (const cluster of clustersWithOwnAddresses(run)) {
      const arePeers = (...names: readonly string[]) =>
        names.every((name) => run.participants.some((one) => one.name === name && one.cluster === cluster));
      const links = active.flatMap((fault) => fault.links).filter(({ from, to }) => arePeers(from, to));
      // Members that coordinate only through a third process do not depend on the links between them.
      const { calls = [] } = run.observer.observation();
      if (links.length === 0 || !calls.some(({ caller, server }) => arePeers(caller, server))) continue;

      const cut = { links, closesConnections: active.some(closesConnections) };
      this.#watches.push(this.#watch(cluster, cut, run.relay, this.#period.signal));
    }
  }

  async #watch(cluster: string, cut: Cut, relay: Relay, signal: AbortSignal): Promise<void> {
    const { clock, faults } = this.#context;
    const samples: CutSample[] = [];
    const end = faults.timeline.addCut(clock.monotonicMs(), () => whyUnverified(cut, samples));
    signal.addEventListener('abort', () => end(clock.monotonicMs()));

    while (!signal.aborted) {
      await pause(sampleMs, signal, clock);
      const sample = signal.aborted ? null : await this.#sample(cluster, relay);
      if (sample === null || signal.aborted) continue;

      samples.push(sample);
      if (sample.connections.some(isMisrouted)) return this.#warn(cluster);
    }
  }

  /** Resolves to null if the sockets cannot be listed. */
  async #sample(cluster: string, relay: Relay): Promise<CutSample | null> {
    const { supervisor, observer } = this.#context.run;
    const processes = supervisor.processes.filter(({ spec }) => spec.participant.cluster === cluster);
    const awake = processes.filter(({ isDown, paused }) => !isDown && !paused);
    const namesByPid = new Map(
      awake.flatMap(({ spec, group }) => group?.findParts().map((pid) => [pid, spec.name] as const) ?? []),
    );
    const [sockets, traffic] = await Promise.all([
      system.connectionsAndAttempts([...namesByPid.keys()]),
      relay.traffic(),
    ]);
    if (sockets === null) return null;

    const connections = sockets.flatMap(({ pid, remotePort }): PeerConnection[] => {
      const from = namesByPid.get(pid);
      const call = relay.callAt(remotePort);
      const to = processes.find(
        ({ spec }) => spec.name === call?.server || spec.participant.addresses.some(({ port }) => port === remotePort),
      )?.spec.name;
      return from === undefined || to === undefined || from === to
        ? []
        : [{ from, to, portOwner: call?.caller ?? null }];
    });
    const members = observer
      .observation()
      .processes.filter(isMember)
      .filter(({ name }) => awake.some(({ spec }) => spec.name === name));
    return {
      members: new Map(members.map(({ name, member: { role, term } }) => [name, { role, term }])),
      connections,
      traffic,
    };
  }

  #warn(cluster: string): void {
    this.#context.qualify(
      'partial-fault',
      `a member of ${cluster} does not use its own address for a peer, so faults can hit the wrong links: resolve peers by id from CLUSTERCTL_PORT_NAME, or use the tap, which needs Linux`,
      undefined,
      'hint',
    );
  }
}

function closesConnections(fault: FaultFacts): boolean {
  const injection = injectionOf(fault);
  return injection?.type === 'partition' && (injection.mode === 'reset' || injection.mode === 'refuse');
}
