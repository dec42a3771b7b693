/** The settings of a workload, and its requirements on clients. Pure. */
import type { ExpandOptions } from '../../../base/shell/expand.ts';
import type { Guarantees, Operation, OperationType, Request, Workload } from '../../history/workloads/history.ts';

export interface WorkloadPlan {
  readonly workload: Workload;
  readonly guarantees: Guarantees;
  readonly operations: readonly OperationType[];
  /** Names of clusters, entries or processes. Null means the members of the only declared cluster. */
  readonly nodes: readonly string[] | null;
  readonly client: { readonly type: 'program'; readonly command: string } | HttpPlan;
  /** Whether the faults on the links of a node hit its clients too (`inside`), or half of them (`both`). */
  readonly from: 'outside' | 'inside' | 'both';
  /** Null means two at each node and side. */
  readonly clients: number | null;
  /** With null, a register keeps moving on to new keys, and a lock has two if the store tells them apart. */
  readonly keys: number | null;
  /** For all clients together. A client that waits for a response falls behind. */
  readonly perSecond: number;
  readonly timeoutMs: number;
  /** How long the first pass, the recovery and the final reads each wait for the store. */
  readonly settleWithinMs: number;
  /** The longest time that a client holds a lock. May be Infinity. */
  readonly holdMs: number;
  /** Further clients read without regard to `perSecond` while a leader is elected. */
  readonly readsInElections?: true;
  /** How many characters are added to the values of a burst. */
  readonly padding?: number;
}

export interface HttpPlan {
  readonly type: 'http';
  readonly requests: ReadonlyMap<OperationType, HttpTemplate>;
}

/** A request whose texts still contain their variables. */
export interface HttpTemplate {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** The dotted path of the result in a JSON response. Null for the whole body. */
  readonly path: string | null;
  /** The responses that guarantee that the operation had no effect. */
  readonly failed: readonly ResponseRule[];
  /** The responses that mean that there is no value. */
  readonly empty?: readonly ResponseRule[] | undefined;
  /** If present, only these responses are a success. */
  readonly done?: readonly ResponseRule[] | undefined;
}

/** A status, or conditions that a response must all meet. The field at `path` must not be empty. */
export type ResponseRule =
  | number
  | {
      readonly status?: number | undefined;
      readonly contains?: string | undefined;
      readonly path?: string | undefined;
      readonly json?: Readonly<Record<string, unknown>> | undefined;
    };

/** An HTTP request, and the response at the end of its redirects. */
export interface Exchange {
  readonly method: string;
  readonly url: URL;
  /** The first redirect, and where the last one has led. */
  readonly redirect?: { readonly status: number; readonly url: URL };
  readonly status: number;
  readonly body: string;
}

export const templateSyntax: ExpandOptions = { escape: 'dollar', upperCaseOnly: true };

export type Reply = { readonly exchange?: Exchange } & (
  | {
      readonly type: 'ok';
      readonly value: unknown;
      /** Present if a JSON response has other fields than `path`: how many keys of `path` it lacks, and its text. */
      readonly missing?: { readonly keys: number; readonly reason: string };
      /** The rule `empty` has matched. */
      readonly isByRule?: true;
      /** Present if such a response may also be a failure. Equal responses have an equal `form`. */
      readonly doubt?: { readonly form: string; readonly reason: string };
    }
  | {
      readonly type: Failure;
      readonly reason: string;
      /** A fault can cause this `malformed` response, so after the first pass it is only an `error`. */
      readonly mayFollowFault?: true;
    }
);

type Failure =
  // The operation has not taken effect.
  | 'refused'
  | 'unsent'
  // The operation may have taken effect.
  | 'error'
  | 'disconnected'
  // The same, and the connection cannot be used again.
  | 'timeout'
  | 'exited'
  | 'malformed';

/** A completed operation. */
export interface Attempt
  extends Request,
    Pick<Operation, 'client' | 'node' | 'phase' | 'outcome' | 'answer' | 'error'> {
  readonly call: number;
  readonly return: number;
  readonly reply: Reply['type'];
  readonly exchange?: Exchange | undefined;
  /** Present if a read counts as no value, although its response does not say so itself. */
  readonly inference?: Inference | undefined;
}

/** What makes "no value" of a response: the field at `path` is missing, or the rule `empty` matches. */
export type Inference = 'path' | 'rule';

/** The way of one client to the store. It carries one operation at a time. */
export interface Connection {
  ask(request: Request): Promise<Reply>;
  /** Resolves when nothing of it is left, also while an operation waits. */
  close(): Promise<void>;
}

export interface StoreNode {
  /** Whether it claims to lead at the moment. Absent if it has no role. */
  leads?(): boolean;
  readonly name: string;
  /** It is a member of a declared cluster, and so may be a follower. */
  readonly isMember?: boolean;
  connect(side: 'outside' | 'inside'): Connection;
}

/** The maximum response size, so that an endless response cannot exhaust memory. */
export const answerBytesMax = 8 * 1024 * 1024;

/** The only variable of `path`. JSON has fields such as `$numberLong`. */
export const keyVariable = /\$KEY\b|\$\{KEY\}/g;
