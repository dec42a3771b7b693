/** The fault fabric of a run: whether it exists, which members use it, and which links it carries. */
import { err, ok, type Result } from '../../base/result.ts';
import { type GeneratedCluster, type PeerLinks, peerHost, proxyEnv } from '../../supervisor/etcd/members.ts';
import type { LinkRule } from '../model/link-backend.ts';
import type { FabricMember } from '../proxy/socks.ts';
import type { ProxyThread } from '../proxy/thread.ts';

/** Whether members of new clusters reach each other through the fault fabric. `auto`: if they are not bundled. */
export type FabricChoice = 'auto' | 'off' | 'socks';

export class ClusterFabric {
  readonly #choice: FabricChoice;
  readonly #hasRealMembers: boolean;
  readonly #proxy: ProxyThread;
  /** The cluster of each member. Only members of the same cluster have links. */
  readonly #members = new Map<string, string>();
  /** Members of generated clusters that do not use the fabric. */
  readonly #direct = new Set<string>();
  /** Null until the first cluster needs the SOCKS server. */
  #socks: { readonly port: number; readonly password: string } | null = null;

  constructor(choice: FabricChoice, hasRealMembers: boolean, proxy: ProxyThread) {
    this.#choice = choice;
    this.#hasRealMembers = hasRealMembers;
    this.#proxy = proxy;
  }

  /** The route for clusters that are created now. */
  get route(): PeerLinks['route'] {
    if (this.#choice === 'off') return 'direct';
    // Bundled members put faults on their own messages, and need no fabric.
    return this.#choice === 'socks' || this.#hasRealMembers ? 'fabric' : 'direct';
  }

  /** Adds the members that use the fabric. Fails if a cluster was created with another fabric setting. */
  async join(clusters: ReadonlyMap<string, GeneratedCluster>): Promise<Result<void, string>> {
    const members: FabricMember[] = [];
    for (const [name, cluster] of clusters) {
      const checked = this.#checkCluster(name, cluster);
      if (!checked.ok) return checked;
      for (const member of cluster.members) {
        if (cluster.peers.route === 'fabric') {
          this.#members.set(member.name, name);
          members.push({ name: member.name, host: peerHost(cluster, member), port: member.peerPort });
        } else this.#direct.add(member.name);
      }
    }
    if (members.length === 0) return ok(undefined);
    const socks = await this.#proxy.ask('addMembers', members);
    if (!socks.ok) return socks;
    this.#socks = socks.value;
    return ok(undefined);
  }

  /** Returns the variables that route a member's peer traffic through the fabric, if it uses the fabric. */
  envOf(memberName: string): Record<string, string> {
    if (this.#socks === null || !this.#members.has(memberName)) return {};
    const { password, port } = this.#socks;
    return proxyEnv(`socks5://${encodeURIComponent(memberName)}:${password}@127.0.0.1:${port}`);
  }

  supports(name: string): Result<void, string> {
    if (this.#members.has(name)) return ok(undefined);
    return err(
      this.#direct.has(name)
        ? `${name} is in a cluster that was created without the fault fabric: create a new cluster with --etcd system --fabric socks and another --state-dir`
        : `${name} has peer addresses on its command line, so faults on its links need the tap: start the run with --links on Linux, or remove the addresses and use -m etcd=3 --etcd system`,
    );
  }

  /** Fails if the fabric cannot apply this rule. The error says what to do instead. */
  checkRule({ from, to }: LinkRule): Result<void, string> {
    // Without a fabric, only a rule whose bundled members have left the run gets here, and it has nothing to apply to.
    if (this.#socks === null) return ok(undefined);
    const [source, target] = [this.#members.get(from), this.#members.get(to)];
    if (source === undefined || target === undefined) {
      return err(
        `${source === undefined ? from : to} does not use the fault fabric: name members of one generated cluster`,
      );
    }
    if (from === to || source !== target)
      return err(`there is no link from ${from} to ${to}: name two members of the same cluster`);
    return ok(undefined);
  }

  #checkCluster(name: string, { peers, members }: GeneratedCluster): Result<void, string> {
    const isFabric = peers.route === 'fabric';
    const other = 'choose another --state-dir';
    if (isFabric && this.#choice === 'off') {
      return err(`--fabric off: the members of ${name} were created with the fabric: leave it on, or ${other}`);
    }
    if (this.#choice !== 'socks' || isFabric || members.length === 1) return ok(undefined);
    return err(`--fabric socks: the members of ${name} were created without the fabric: ${other}`);
  }
}
