/** The gentle load that the dashboard can put on the cluster of a run. */

import type { GentleLoad } from '../../chaos/load/gentle-load.ts';
import type { WriteFacts } from '../../chaos/load/write-facts.ts';
import type { ProcessStatus } from '../../supervisor/control/protocol.ts';
import { clustersOf } from '../../supervisor/observe/cluster-progress.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { DashboardLoad } from '../../ui/source.ts';

interface LoadedRun {
  readonly ended: Promise<unknown>;
  /** The prefix of the keys that may be written. Null if none may. */
  readonly writePrefix: string | null;
  observation(): Observation;
  endpoints(): Promise<readonly Pick<ProcessStatus, 'name' | 'endpoint'>[]>;
}

export class RunLoad implements DashboardLoad {
  readonly #run: LoadedRun;
  #load: GentleLoad | null = null;
  #earlier: readonly WriteFacts[] = [];
  #isClosed = false;

  constructor(run: LoadedRun) {
    this.#run = run;
    // A pager may keep the dashboard open for longer. By then, another cluster may have the ports.
    void run.ended.then(() => this.close());
  }

  get isOn(): boolean {
    return this.#load !== null;
  }

  writes(): readonly WriteFacts[] {
    return this.#load?.writes ?? this.#earlier;
  }

  async toggle(): Promise<string> {
    if (this.#load !== null) {
      this.#end();
      return 'The load has ended.';
    }
    const prefix = this.#run.writePrefix;
    if (prefix === null) return 'This cluster runs elsewhere: start with --write-prefix PREFIX to allow writes.';
    const members = await this.#members();
    if (members.length === 0) return 'This run has no etcd member to write to.';
    // The client is loaded on first use.
    const { GentleLoad, gentleKey, writesPerSecond } = await import('../../chaos/load/gentle-load.ts');
    const key = prefix + gentleKey;
    if (!this.#isClosed) this.#load ??= new GentleLoad(members, this.#earlier, key);
    return `Writing ${key} ${writesPerSecond} times a second; press again to stop.`;
  }

  async read(member: string, consistency: 'linearizable' | 'serializable'): Promise<string | null> {
    const [endpoint] = await this.#endpointsOf([member]);
    if (endpoint === undefined) return null;
    const { readGentleKey } = await import('../../chaos/load/gentle-load.ts');
    return readGentleKey(endpoint, consistency === 'serializable');
  }

  close(): void {
    this.#isClosed = true;
    this.#end();
  }

  #end(): void {
    this.#load?.close();
    this.#earlier = this.writes();
    this.#load = null;
  }

  /** Returns how to reach the members of the first cluster. */
  #members() {
    const [cluster = []] = clustersOf(this.#run.observation().processes);
    // Another etcd may have taken the address of an unresponsive remote member.
    const names = cluster
      .filter(({ remote, state }) => remote === undefined || state === 'running')
      .map(({ name }) => name);
    return this.#endpointsOf(names);
  }

  async #endpointsOf(names: readonly string[]) {
    const all = await this.#run.endpoints();
    return all.flatMap(({ name, endpoint }) => (names.includes(name) && endpoint !== null ? [endpoint] : []));
  }
}
