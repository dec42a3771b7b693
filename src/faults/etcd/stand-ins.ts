/**
 * `etcd.endpoint` makes any process an etcd. It may be a script that runs one, or only a stand-in that points to one,
 * so that a fault on the process would leave the etcd alone. This tells the two apart.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import { runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import type { Observer } from '../../supervisor/observe/observer.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { hasDaemon } from '../../supervisor/process/spec.ts';
import type { Supervisor } from '../../supervisor/supervisor.ts';
import { type Outcome, success } from '../model/tools.ts';

/** How long an etcd may take to fall silent after its process, and its peers to notice. */
const timeoutMs = 5_000;
const pollMs = 50;
/** Members report their links immediately, even when they have no leader and health checks hang. */
const askMs = 300;

type Answers = (endpoint: MemberEndpoint) => Promise<boolean>;

export class StandIns {
  readonly #supervisor: Pick<Supervisor, 'processes'>;
  readonly #observer: Pick<Observer, 'poll'>;
  readonly #answers: Answers;
  /** The specs that were seen to be stand-ins. A reload brings others. */
  readonly #known = new WeakSet<ProcessSpec>();

  constructor(supervisor: Pick<Supervisor, 'processes'>, observer: Pick<Observer, 'poll'>, answers: Answers) {
    this.#supervisor = supervisor;
    this.#observer = observer;
    this.#answers = answers;
  }

  /**
   * Call this before any process starts. An etcd that already responds belongs to no process, unless a stop command or
   * a pid file leads to it.
   */
  async survey(): Promise<void> {
    const look = async (spec: ProcessSpec) => {
      if (spec.endpoint !== null && (await this.#answers(spec.endpoint))) this.#known.add(spec);
    };
    const suspects = this.#suspects().filter(({ spec }) => !hasDaemon(spec));
    await Promise.all(suspects.map(({ spec }) => look(spec)));
  }

  /** Whether only its settings say that the process is an etcd. */
  isSuspect(name: string | undefined): boolean {
    return this.#find(name) !== undefined;
  }

  /** Fails if the process is known to be a stand-in. */
  admit(name: string): Outcome {
    const spec = this.#find(name)?.spec;
    // `compose up` takes over a container whose etcd has responded before the run.
    const isKnown = spec !== undefined && this.#known.has(spec) && this.#find(name)?.containers.running.length === 0;
    return isKnown ? standInRefusal(spec) : success;
  }

  /** Call this when the process has exited or is suspended. Fails if its etcd is still running. */
  async confirm(name: string | undefined, signal = new AbortController().signal): Promise<Outcome> {
    const process = this.#find(name);
    if (process?.spec.endpoint == null) return success;
    const { spec } = process;
    const { endpoint } = process.spec;
    const poll = async () => {
      const livesOn = (await this.#answers(endpoint)) || (!process.paused && (await this.#hasPeers(spec.name)));
      return livesOn ? standInRefusal(spec) : success;
    };
    return pollUntil(poll, { timeoutMs, pause: () => sleep(pollMs), signal });
  }

  /** Whether other members are still connected to it. They are if the process was only a tunnel. */
  async #hasPeers(name: string): Promise<boolean> {
    const { processes, links } = await this.#observer.poll(askMs);
    const isFresh = (from: string) =>
      processes.some((peer) => peer.name === from && peer.state === 'running' && peer.member?.clientError === null);
    return links.some(({ from, to, up, faults }) => to === name && up === true && faults.length === 0 && isFresh(from));
  }

  #find(name: string | undefined) {
    return this.#suspects().find(({ spec }) => spec.name === name);
  }

  #suspects() {
    return this.#supervisor.processes.filter(({ spec }) => spec.endpoint !== null && !runsEtcdMember(spec.command));
  }
}

export function standInRefusal({ name, endpoint }: ProcessSpec): Outcome {
  return err(
    `${name} only points to the etcd at ${endpoint?.url}, which runs without it: use --endpoints, and name commands with --faults`,
  );
}
