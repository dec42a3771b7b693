/** A remote member. It has no local process, so it is observed only through its responses. */
import { err, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { MemberFailure, MemberStatus } from '../../etcd/member-status.ts';
import type { ProcessStatus } from '../control/protocol.ts';
import type { ProcessSpec } from '../process/spec.ts';
import type { RemoteFacts } from './model.ts';
import type { Probe } from './observed-member.ts';

export interface RemoteIdentity {
  /** Its name in the run. */
  readonly name: string;
  /** In hex. */
  readonly id: string;
  /** Its member name, unless that is not a plain word or not unique. */
  readonly etcdName: string | null;
  readonly endpoint: MemberEndpoint;
}

export class RemoteMember {
  /** How it is named and reached, in the same fields as for a process. */
  readonly spec: Pick<ProcessSpec, 'name' | 'entry' | 'etcdName'> & { readonly endpoint: MemberEndpoint };
  readonly id: string;
  readonly facts: RemoteFacts;
  /** Called with the reason when it stops responding, and with null when it responds again. */
  onChanged: (silence: string | null) => void = () => {};
  readonly #probe: Pick<Probe, 'status'>;
  #last: MemberStatus | null;
  /** When a request failed for the first time since the last response, on the monotonic clock. */
  #failedMs: number | null = null;

  /** `last` is its status, or null if it does not respond. */
  constructor(
    { name, id, etcdName, endpoint }: RemoteIdentity,
    facts: RemoteFacts,
    last: MemberStatus | null,
    probe: Pick<Probe, 'status'>,
  ) {
    this.id = id;
    this.facts = facts;
    this.#last = last;
    this.#probe = probe;
    this.spec = { name, entry: name, endpoint, ...(etcdName !== null && { etcdName }) };
  }

  /** Its last response, or null after two consecutive failed requests. */
  get last(): MemberStatus | null {
    return this.#last;
  }

  get isSilent(): boolean {
    return this.#last === null;
  }

  /** Returns its entry among the processes in the run's status. An unresponsive member counts as stopped. */
  status(): ProcessStatus {
    const { name, entry, endpoint, etcdName } = this.spec;
    return {
      name,
      entry,
      state: this.isSilent ? 'stopped' : 'running',
      ready: (this.#last?.leader ?? '0') !== '0',
      paused: false,
      tty: false,
      pid: null,
      port: null,
      clientUrl: endpoint.url,
      endpoint,
      ...(etcdName !== undefined && { etcdName }),
      startedAt: null,
      uptimeMs: null,
      restarts: 0,
      exit: null,
      outcome: null,
    };
  }

  /** Requests its status. If another member responds at its address, that counts as a failure. */
  async ask(timeoutMs: number): Promise<Result<MemberStatus, MemberFailure>> {
    const askedMs = performance.now();
    const given = await this.#probe.status(this.spec.endpoint, timeoutMs);
    const isOther = given.ok && given.value.memberId !== this.id;
    const answer = isOther
      ? err<MemberFailure>({
          type: 'other',
          text: `the member ${given.value.memberId} answers there, not ${this.id}: check the endpoints`,
        })
      : given;
    const wasSilent = this.isSilent;
    this.#failedMs = answer.ok ? null : (this.#failedMs ?? performance.now());
    if (answer.ok) this.#last = answer.value;
    else if (askedMs > (this.#failedMs ?? askedMs)) this.#last = null;
    if (this.isSilent !== wasSilent) this.onChanged(answer.ok ? null : answer.error.text);
    return answer;
  }
}
