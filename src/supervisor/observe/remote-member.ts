/** A member that runs elsewhere. It has no process here, so all that is known of it is whether it answers, and what. */
import { err, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { MemberFailure, MemberStatus } from '../../etcd/member-status.ts';
import type { ProcessStatus } from '../control/protocol.ts';
import { idle, type State } from '../process/machine.ts';
import { statusOf } from '../process/process-status.ts';
import { defaultRestart } from '../process/restart-policy.ts';
import type { ProcessSpec } from '../process/spec.ts';
import type { RemoteFacts } from './model.ts';
import type { ObservedProcess } from './observation.ts';
import type { Probe } from './observed-member.ts';

export interface RemoteIdentity {
  /** What the run calls it. */
  readonly name: string;
  /** In hex. */
  readonly id: string;
  /** Its name in its cluster, unless that is no plain word, or not its alone. */
  readonly etcdName: string | null;
  readonly endpoint: MemberEndpoint;
}

export class RemoteMember implements ObservedProcess {
  readonly spec: ProcessSpec & { readonly endpoint: MemberEndpoint };
  readonly id: string;
  readonly pid = 0;
  /** Called when it has fallen silent, with the reason, and with null when it answers again. */
  onChanged: (silence: string | null) => void = () => {};
  readonly #probe: Pick<Probe, 'status'>;
  #last: MemberStatus | null;
  /** When a request failed for the first time since the last answer, on the monotonic clock. */
  #failedMs: number | null = null;

  /** `last` is its status, or null if it does not answer. */
  constructor(
    { name, id, etcdName, endpoint }: RemoteIdentity,
    remote: RemoteFacts,
    last: MemberStatus | null,
    probe: Pick<Probe, 'status'>,
  ) {
    this.id = id;
    this.#last = last;
    this.#probe = probe;
    this.spec = {
      ...{ name, entry: name, endpoint, remote, ...(etcdName !== null && { etcdName }) },
      ...{ command: '', cwd: '', env: {}, graceMs: 0, port: null, adminSocket: null, generated: null, greeting: [] },
      ...{ ready: { type: 'started' }, dependsOn: [], restart: defaultRestart, tty: false, stopSignal: null },
    };
  }

  /** Its last answer, or null while it is silent: two requests have failed, one after the other. */
  get last(): MemberStatus | null {
    return this.#last;
  }

  /** Silence counts as a pause and not as an exit, because a leader that only we could not reach goes on in the same term. */
  get paused(): boolean {
    return this.#last === null;
  }

  get state(): State {
    return this.paused ? idle : { type: 'running' };
  }

  status(now: Date): ProcessStatus {
    const { spec, state, pid } = this;
    const [over, ready] = [this.paused, (this.#last?.leader ?? '0') !== '0'];
    const unknown = { paused: false, terminal: { isOpen: false }, starts: 1, startedAt: null, exit: null };
    return statusOf({ spec, state, pid, over, ready, ...unknown }, now);
  }

  /** Requests its status. The answer of another member at its address is none. */
  async ask(timeoutMs: number): Promise<Result<MemberStatus, MemberFailure>> {
    const askedMs = performance.now();
    const given = await this.#probe.status(this.spec.endpoint, timeoutMs);
    const isOther = given.ok && given.value.memberId !== this.id;
    const answer = isOther
      ? err<MemberFailure>({ type: 'other', text: `the member ${given.value.memberId} answers there, not ${this.id}` })
      : given;
    const wasSilent = this.paused;
    this.#failedMs = answer.ok ? null : (this.#failedMs ?? performance.now());
    if (answer.ok) this.#last = answer.value;
    else if (askedMs > (this.#failedMs ?? askedMs)) this.#last = null;
    if (this.paused !== wasSilent) this.onChanged(answer.ok ? null : answer.error.text);
    return answer;
  }
}
