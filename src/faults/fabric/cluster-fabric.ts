/** The fault fabric of one run. It decides whether there is one and which members use it, and puts faults on their links. */
import { err, ok, type Result } from '../../base/result.ts';
import { type GeneratedCluster, type PeerLinks, peerHost, proxyEnv } from '../../supervisor/etcd/members.ts';
import type { LinkBackend, LinkObservation, LinkRule } from '../link-backend.ts';
import type { FabricLink, FabricMember } from './fabric.ts';
import type { FabricThread } from './fabric-thread.ts';

/** Whether members of new clusters reach each other through the fault fabric. `auto`: if they are not bundled. */
export type FabricChoice = 'auto' | 'off' | 'socks';

export class ClusterFabric implements LinkBackend {
  readonly #choice: FabricChoice;
  readonly #hasRealMembers: boolean;
  /** The file that the fabric's thread runs. */
  readonly #script: string;
  readonly #onFailed: (message: string) => void;
  /** Null until the first cluster needs it. */
  #thread: FabricThread | null = null;
  readonly #members = new Set<string>();
  /** Members of generated clusters that do not use the fabric. */
  readonly #direct = new Set<string>();

  /** `onFailed` is called when the members on the fabric cannot reach each other any more. */
  constructor(choice: FabricChoice, hasRealMembers: boolean, script: string, onFailed: (message: string) => void) {
    this.#choice = choice;
    this.#hasRealMembers = hasRealMembers;
    this.#script = script;
    this.#onFailed = onFailed;
  }

  /** The route for clusters that are created now. */
  get route(): PeerLinks['route'] {
    if (this.#choice === 'off') return 'direct';
    // Bundled members put faults on their own messages, and need no fabric.
    return this.#choice === 'socks' || this.#hasRealMembers ? 'fabric' : 'direct';
  }

  /** Adds the members of the clusters that use the fabric. The error says why one of the clusters cannot run like this. */
  async join(clusters: ReadonlyMap<string, GeneratedCluster>): Promise<Result<void, string>> {
    const members: FabricMember[] = [];
    for (const [name, cluster] of clusters) {
      const checked = this.#check(name, cluster);
      if (!checked.ok) return checked;
      const onFabric = cluster.peers.route === 'fabric';
      for (const member of cluster.members) {
        (onFabric ? this.#members : this.#direct).add(member.name);
        if (onFabric) members.push(fabricMember(name, cluster, member));
      }
    }
    if (members.length > 0) await (await this.#started()).addMembers(members);
    return ok(undefined);
  }

  /** Returns the variables that make a member dial its peers through the fabric. Empty if it does not use the fabric. */
  envOf(memberName: string): Record<string, string> {
    const thread = this.#thread;
    return thread !== null && this.#members.has(memberName) ? proxyEnv(thread.proxyUrl(memberName)) : {};
  }

  supports(name: string): Result<void, string> {
    if (this.#members.has(name)) return ok(undefined);
    return err(
      this.#direct.has(name)
        ? `${name} belongs to a cluster without a fault fabric, and its members remember each other's addresses: start a new one of real etcd with --etcd system --fabric socks and another --state-dir`
        : `the command line of ${name} says where its peers are, so only the tap can stand between them: start the run with --links on Linux, or let the cluster be generated from an entry without addresses, with -m etcd=3 --etcd system`,
    );
  }

  async setLinks(rules: readonly LinkRule[]): Promise<Result<void, string>> {
    return this.#thread === null ? ok(undefined) : this.#thread.setLinks(rules);
  }

  async observed(): Promise<readonly LinkObservation[]> {
    return this.#thread === null ? [] : this.#thread.observed();
  }

  async probe(links: readonly FabricLink[]): Promise<void> {
    await this.#thread?.probe(links);
  }

  async close(): Promise<void> {
    await this.#thread?.close();
  }

  #check(name: string, { peers, members }: GeneratedCluster): Result<void, string> {
    const isFabric = peers.route === 'fabric';
    const other = 'choose another --state-dir';
    if (isFabric && this.#choice === 'off') {
      return err(
        `--fabric off: the members of ${name} reach each other through the fabric since their first start: leave it on, or ${other}`,
      );
    }
    if (this.#choice !== 'socks' || isFabric || members.length === 1) return ok(undefined);
    return err(`--fabric socks: the members of ${name} reach each other directly since their first start: ${other}`);
  }

  async #started(): Promise<FabricThread> {
    if (this.#thread === null) {
      const { FabricThread } = await import('./fabric-thread.ts');
      this.#thread = await FabricThread.start(this.#script, this.#onFailed);
    }
    return this.#thread;
  }
}

function fabricMember(
  cluster: string,
  generated: GeneratedCluster,
  member: GeneratedCluster['members'][number],
): FabricMember {
  const tls = generated.peers.scheme === 'https';
  return { name: member.name, cluster, host: peerHost(generated, member), port: member.peerPort, tls };
}
