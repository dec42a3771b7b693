/** The links of a run that has a relay. It carries those that nobody else can cut, and leaves the others to the members' backend. */
import type { Result } from '../../base/result.ts';
import type { LinkBackend, LinkObservation, LinkRule } from '../link-backend.ts';
import { endsOf, type Link, namesOf, othersThan } from '../links.ts';
import type { ProcessView } from '../view.ts';
import type { RelayPorts } from './relay-ports.ts';

export class RelayedLinks implements LinkBackend {
  readonly tellsMessages = true;
  readonly #members: LinkBackend;
  readonly #ports: RelayPorts;
  readonly #tapped: () => readonly string[];

  /** `tapped` returns the names of the processes that run under the tap. */
  constructor(members: LinkBackend, ports: RelayPorts, tapped: () => readonly string[]) {
    this.#tapped = tapped;
    this.#members = members;
    this.#ports = ports;
  }

  supports(name: string): Result<void, string> {
    return this.#members.supports(name);
  }

  async setLinks(rules: readonly LinkRule[]): Promise<Result<void, string>> {
    await this.#ports.setRules(rules.filter(({ isRelayed }) => isRelayed));
    return this.#members.setLinks(rules.filter(({ isRelayed }) => !isRelayed));
  }

  async observed(among?: ReadonlySet<string>): Promise<readonly LinkObservation[]> {
    return [...(await this.#members.observed(among)), ...this.#ports.relay.observed()];
  }

  async probe(links: readonly Link[]): Promise<void> {
    await this.#members.probe?.(links);
  }

  probesFrom(name: string): boolean {
    return this.#members.probesFrom?.(name) ?? true;
  }

  whyUnused(links: readonly Link[]): string | null {
    if (links.some(({ from, to }) => this.#ports.relay.haveTalked(from, to))) return null;
    const why = this.#tapped().some((name) => endsOf(links).includes(name))
      ? 'these processes have not connected to each other over TCP'
      : 'a process goes past it unless it takes its addresses from CLUSTERCTL_ENDPOINTS or CLUSTERCTL_PORT_NAME';
    return `no connection on these links has passed the relay: ${why}`;
  }

  /** Adds whom each process can call and whom it uses, and a view for each caller that is no process of the run. */
  withCalls(processes: readonly ProcessView[]): readonly ProcessView[] {
    const { calls, relay } = this.#ports;
    const clients = [...new Set(calls.map(({ caller }) => caller))]
      .filter((caller) => !processes.some(({ name }) => name === caller))
      .map((name): ProcessView => ({ name, state: 'running', paused: false, member: null, isClient: true }));
    const tapped = this.#tapped();
    return [...processes, ...clients].map((view) => {
      const used = relay.usedBy(view.name);
      if (tapped.includes(view.name))
        return { ...view, relay: { servers: othersThan([view.name], namesOf(processes)), used, isTapped: true } };
      const servers = calls.filter(({ caller }) => caller === view.name).map(({ server }) => server);
      return { ...view, relay: { servers, used } };
    });
  }
}
