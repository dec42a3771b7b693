/** The gentle load that the dashboard can put on the cluster of a run. */
import type { GentleLoad } from '../chaos/load/gentle-load.ts';
import type { WriteFacts } from '../chaos/load/write-facts.ts';
import { clustersOf } from '../supervisor/observe/cluster-progress.ts';
import type { Observer } from '../supervisor/observe/observer.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import type { DashboardLoad } from '../ui/source.ts';

interface LoadedRun {
  readonly ended: Promise<unknown>;
  readonly supervisor: Pick<Supervisor, 'processes'>;
  readonly observer: Pick<Observer, 'observation'>;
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
    const members = this.#members();
    if (members.length === 0) return 'No etcd runs here that could be written to.';
    // The client is loaded when somebody wants it.
    const { GentleLoad, gentleKey, writesPerSecond } = await import('../chaos/load/gentle-load.ts');
    if (!this.#isClosed) this.#load ??= new GentleLoad(members, this.#earlier);
    return `Writing ${gentleKey} ${writesPerSecond} times a second; press again to end that.`;
  }

  async read(member: string, consistency: 'linearizable' | 'serializable'): Promise<string | null> {
    const endpoint = this.#run.supervisor.processes.find(({ spec }) => spec.name === member)?.spec.endpoint ?? null;
    if (endpoint === null) return null;
    const { readGentleKey } = await import('../chaos/load/gentle-load.ts');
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
    const [cluster = []] = clustersOf(this.#run.observer.observation().processes);
    const names = cluster.map(({ name }) => name);
    return this.#run.supervisor.processes.flatMap(({ spec }) =>
      names.includes(spec.name) && spec.endpoint !== null ? [spec.endpoint] : [],
    );
  }
}
