/** The links of a run that has a relay. It carries those with an end that is no member, and leaves the others to the members' backend. */
import type { Result } from '../../base/result.ts';
import type { LinkBackend, LinkObservation, LinkRule } from '../link-backend.ts';
import type { Link } from '../links.ts';
import type { ProcessView } from '../view.ts';
import type { RelayPorts } from './relay-ports.ts';

export class RelayedLinks implements LinkBackend {
  readonly tellsMessages = true;
  readonly #members: LinkBackend;
  readonly #ports: RelayPorts;

  constructor(members: LinkBackend, ports: RelayPorts) {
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

  wasUsed({ from, to }: Link): boolean {
    return this.#ports.relay.haveTalked(from, to);
  }

  /** Adds whom each process can call and whom it uses, and a view for each caller that is no process of the run. */
  withCalls(processes: readonly ProcessView[]): readonly ProcessView[] {
    const { calls, relay } = this.#ports;
    const clients = [...new Set(calls.map(({ caller }) => caller))]
      .filter((caller) => !processes.some(({ name }) => name === caller))
      .map((name): ProcessView => ({ name, state: 'running', paused: false, member: null, isClient: true }));
    return [...processes, ...clients].map((view) => {
      const servers = calls.filter(({ caller }) => caller === view.name).map(({ server }) => server);
      return { ...view, relay: { servers, used: relay.usedBy(view.name) } };
    });
  }
}
