/** How clients make calls with one answer: through a member's services, over a connection that may be slow, and not for ever. */
import type { Random } from '../../../src/base/ports.ts';
import { err, ok, type Result } from '../../../src/base/result.ts';
import {
  type CallFailure,
  connectionFailure,
  deadlineFailure,
  serverFailure,
} from '../../../src/etcd/client/call-failure.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import { type MethodPath, messagesOf, type RequestOf, type ResponseOf } from '../../../src/etcd/proto/methods.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { Asked } from '../checks/client-checks.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import type { Machine } from '../world/machine.ts';
import { connectionLost } from '../world/services.ts';
import { numbered } from './request-number.ts';

/** How long a request, or the news that its client has given up, takes at most on a slow connection. */
const slowMaxMs = 1_000;

export interface CallOptions {
  /** The client gives up after this time. Default: never. */
  readonly timeoutMs?: number | undefined;
  /** How long the request takes to the member, and so does a cancellation. Default: no time. */
  readonly delayMs?: number | undefined;
  readonly token?: string | undefined;
  /** Whether the member must know everything that is committed when it answers. */
  readonly isLinearizable?: boolean;
  /** Is filled in as the call goes on. */
  readonly course?: Course;
}

/** What becomes of a call. */
export interface Course {
  path: string;
  /** The number of the request, once it has reached a member. */
  number: number | null;
  /** What the product's client would make of the failure, if there is one. */
  failure: CallFailure | null;
}

export interface Reply<Response> {
  readonly asked: Asked;
  readonly outcome: Result<Readonly<Response>, RpcError>;
  readonly member: LocalMember;
  /** The last entry that the member had applied when it answered, and whether it was in the middle of the next. */
  readonly appliedIndex: number;
  readonly isChanging: boolean;
}

/** Gets null if the client has given up or lost its connection. It runs as a check, after the model has caught up with the member. */
export type Done<Path extends MethodPath> = (reply: Reply<ResponseOf<Path>> | null) => void;

/** Makes one call at a machine, and passes its reply on. */
export type Attempt = (machine: Machine, options: CallOptions, done: (reply: Reply<unknown> | null) => void) => void;

/** A request as its fields, or encoded. */
export type Request<Path extends MethodPath> = Partial<RequestOf<Path>> | Uint8Array;

/** Makes a call. Of a method with streams, it takes the first response for which `isLast` is true. */
export function call<Path extends MethodPath>(
  { world, checks }: Cluster,
  { services }: Machine,
  path: Path,
  request: Request<Path>,
  options: CallOptions & { readonly isLast?: (response: Readonly<ResponseOf<Path>>) => boolean },
  done: Done<Path>,
): void {
  const { timeoutMs, delayMs = 0, token, isLinearizable = false, course = newCourse(), isLast } = options;
  course.path = path;
  let isDone = false;
  const tell = (reply: Reply<ResponseOf<Path>> | null, failure: CallFailure | null): void => {
    if (isDone) return;
    isDone = true;
    course.failure = failure;
    world.after(0, () => checks.verify(() => done(reply)));
  };
  const tellOfLoss = (): void => tell(null, connectionFailure(connectionLost.message, null, course.number === null));
  if (services === null) {
    tellOfLoss();
    return;
  }
  const { member } = services;
  const codec = messagesOf(path);
  /** Null unless the member has the request, and owes an answer. */
  let owed: Asked | null = null;
  const settle = (): void => {
    if (owed !== null) checks.clients.settled(owed);
    owed = null;
  };
  const answered = (outcome: Reply<ResponseOf<Path>>['outcome']): void => {
    const asked = owed;
    if (asked === null || (!outcome.ok && outcome.error === connectionLost)) {
      settle();
      tellOfLoss();
      return;
    }
    if (isLinearizable) checks.released(asked, member, outcome.ok ? null : outcome.error);
    else checks.clients.settled(asked);
    owed = null;
    const { isChanging } = member.appliedState;
    const failure = outcome.ok ? null : serverFailure(outcome.error.code, outcome.error.message);
    tell({ asked, outcome, member, appliedIndex: member.appliedIndex(), isChanging }, failure);
  };
  const connection = services.call(path, token ?? null, {
    isFull: false,
    message: (message) => {
      const response = codec.response.decode(message);
      if (isLast?.(response) === false) return;
      answered(ok(response));
      if (path === '/etcdserverpb.Lease/LeaseKeepAlive') world.soon(() => connection.cancel());
    },
    ended: (error) => {
      if (error !== null) answered(err(error));
    },
  });
  const bytes = request instanceof Uint8Array ? request : codec.request.encode(codec.request.create(request));
  const send = (): void =>
    connection.send(() => {
      // A login first waits for a read index, and then for its entry.
      owed = checks.clients.ask(world.nowMs, member, path === '/etcdserverpb.Auth/Authenticate' ? 2 : 1);
      course.number = owed.number;
      return numbered(bytes, owed.number);
    });
  if (delayMs === 0) send();
  else world.after(delayMs, send);
  if (timeoutMs === undefined) return;
  world.after(timeoutMs, () => {
    if (isDone) return;
    tell(null, deadlineFailure());
    world.after(delayMs, () => connection.cancel(settle));
  });
}

export function newCourse(): Course {
  return { path: '', number: null, failure: null };
}

/** Returns how one call in `oneIn` goes: its client gives up at any moment up to `timeoutMaxMs`, and its connection may be slow. */
export function hurry(random: Random, oneIn: number, timeoutMaxMs: number): CallOptions {
  if (random.below(oneIn) > 0) return {};
  // Most calls take a few milliseconds, so short time-outs hit more moments than long ones.
  const timeoutMs = random.below(1 + random.below(1 + random.below(timeoutMaxMs)));
  return { timeoutMs, delayMs: random.below(3) === 0 ? random.below(1 + random.below(slowMaxMs)) : 0 };
}

/** Returns a machine that accepts calls, and another one than `last` if there is a choice. */
export function anyServer(cluster: Cluster, random: Random, last: Machine | null = null): Machine | undefined {
  const open = cluster.machines.filter(({ services }) => services?.isOpen === true);
  return oneOf(open.length > 1 ? open.filter((machine) => machine !== last) : open, random);
}
