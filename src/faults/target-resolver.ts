/** Finds out which processes the words of a fault mean at the moment when it is injected. Pure. */
import { unreachable } from '../base/assert.ts';
import type { Random } from '../base/ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import { roleTargets, type Target } from './command.ts';
import type { ProcessView } from './view.ts';

export class TargetResolver {
  readonly #processes: readonly ProcessView[];
  readonly #random: Random;

  constructor(processes: readonly ProcessView[], random: Random) {
    this.#processes = processes;
    this.#random = random;
  }

  /** Returns the process that is meant, whatever it is. */
  process(target: Target): Result<ProcessView, string> {
    const named = this.#processes.find(({ name }) => name === target);
    if (named !== undefined) return ok(named);
    const role = roleTargets.find((one) => one === target);
    if (role !== undefined) return this.#byRole(role);
    const names = this.#processes.map(({ name }) => name).join(', ');
    return err(`there is no process ${target} (processes: ${names}; or leader, follower, random)`);
  }

  /** Returns the etcd that is meant, whether it runs or not. */
  member(target: Target): Result<ProcessView, string> {
    const found = this.process(target);
    if (!found.ok || found.value.member !== null) return found;
    const names = this.members().map(({ name }) => name);
    return err(
      `${target} is no etcd${names.length === 0 ? ', nor is any other process' : ` (etcds: ${names.join(', ')})`}`,
    );
  }

  members(): readonly ProcessView[] {
    return this.#processes.filter(({ member }) => member !== null);
  }

  /** Returns all members of the cluster that this one belongs to, in the order of the processes. */
  clusterOf(name: string): readonly ProcessView[] {
    const known = new Set(this.members().flatMap(({ member }) => (member?.cluster == null ? [] : [member.cluster])));
    // Members that do not name their cluster belong to the only one there is.
    if (known.size < 2) return this.members();
    const cluster = this.members().find((one) => one.name === name)?.member?.cluster ?? null;
    return this.members().filter((one) => one.name === name || (cluster !== null && one.member?.cluster === cluster));
  }

  /** Returns the members of the only cluster. */
  cluster(): Result<readonly ProcessView[], string> {
    const [first] = this.members();
    if (first === undefined) return err('no process is an etcd');
    const clusters = new Set(this.members().flatMap(({ member }) => (member?.cluster == null ? [] : [member.cluster])));
    return clusters.size < 2 ? ok(this.members()) : err(`there are ${clusters.size} clusters: name the members`);
  }

  #byRole(role: (typeof roleTargets)[number]): Result<ProcessView, string> {
    const cluster = this.cluster();
    if (!cluster.ok) return cluster;
    const running = cluster.value.filter(({ state, paused }) => state === 'running' && !paused);
    switch (role) {
      case 'leader': {
        const leader = running.find(({ member }) => member?.leads === true);
        return leader === undefined ? err('no member leads now: wait for an election, or name a member') : ok(leader);
      }
      case 'follower': {
        const follower = running.find(({ member }) => member?.leads === false);
        return follower === undefined ? err('no follower runs') : ok(follower);
      }
      case 'random': {
        const chosen = running[running.length === 0 ? 0 : this.#random.below(running.length)];
        return chosen === undefined ? err('no member runs') : ok(chosen);
      }
      default:
        return unreachable(role);
    }
  }
}
