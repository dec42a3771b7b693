/** Asks members for changes as an operator does, and checks the answers. */
import type { Random } from '../../../src/base/ports.ts';
import type { Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';

/** After this time without faults, strict checks consider all members connected. */
export const steadyMs = 5_500;
/**
 * How long it takes until all have applied an entry. A leader that has not applied a change of the members yet drops the next one, as in etcd.
 */
export const momentMs = 150;
/** How long a request may take while all is well. */
export const promptMs = 1_000;

/** Something that operators do with a healthy cluster, which must be healthy again afterwards. */
export type Task = () => Promise<void>;

type Change = (member: LocalMember) => Promise<Result<readonly MemberRecord[], RpcError>>;

export abstract class Operator {
  protected readonly cluster: Cluster;
  protected readonly random: Random;
  protected readonly electionMs: number;

  constructor(cluster: Cluster, random: Random, electionMs: number) {
    this.cluster = cluster;
    this.random = random;
    this.electionMs = electionMs;
  }

  /** Asks a member for a change, which has to succeed. */
  protected async change(what: string, change: Change, machine = this.anyone()): Promise<void> {
    const answer = await this.answer(machine, change);
    this.expect(answer?.ok === true, () => `${machine?.name ?? 'a member'} cannot ${what}: ${errorOf(answer)}`);
  }

  /** Returns the answer of a member, or null if there is none in time. */
  protected async answer<T>(
    machine: Machine | null,
    ask: (member: LocalMember) => Promise<T>,
    withinMs = promptMs,
  ): Promise<T | null> {
    const answers: T[] = [];
    machine?.runMember((member) => void ask(member).then((answer) => answers.push(answer)));
    const { world } = this.cluster;
    await this.cluster.run(world.nowMs + withinMs, () => answers.length > 0);
    return answers[0] ?? null;
  }

  protected expect(isRight: boolean, problem: () => string): void {
    this.cluster.checks.verify(() => {
      if (!isRight) throw new Violation('operators', problem());
    });
  }

  protected followers(): readonly Machine[] {
    return this.cluster.voters().filter((machine) => machine !== this.cluster.leader());
  }

  protected anyone(): Machine | null {
    return this.pick(this.cluster.voters());
  }

  protected pick(machines: readonly Machine[]): Machine | null {
    return oneOf(machines, this.random) ?? null;
  }
}

export function errorOf(answer: Result<unknown, RpcError> | null): string {
  if (answer === null) return 'no answer';
  return answer.ok ? 'done' : answer.error.message;
}
