/** Made-up executions of an action. */

import { baselineOf } from '../../../src/chaos/atomic/baseline.ts';
import type { RoleOf } from '../../../src/chaos/atomic/default-answers.ts';
import { writesIn } from '../../../src/chaos/atomic/writes.ts';
import type { Answers } from '../../../src/chaos/scenario/answers.ts';
import { mergedAnswers } from '../../../src/chaos/scenario/answers.ts';
import type { TracedCall } from '../../../src/faults/model/call.ts';
import type { Write } from '../../../src/faults/model/write.ts';

/** A call of the execution with this id. */
export type Call = (id: number) => TracedCall & { readonly request?: string };

export const anyCall = {
  previous: null,
  access: 'write' as const,
  requestBytes: 1,
  responseBytes: 1,
  atMs: 0,
  wasPending: false,
};
export const noLists: Answers = mergedAnswers();

export function write(verb: Write['verb'], target: string, fields: Partial<Write> = {}, caller = 'web'): Call {
  return (id) => {
    const committed: Write = { store: 'sql', verb, target, count: 1, key: `k${id}`, value: `v${id}`, ...fields };
    return { ...anyCall, caller, server: committed.store, label: `${verb} ${target}`, committed: [committed] };
  };
}

/** A write that contains the id of its execution. */
export function own(verb: Write['verb'], target: string, fields: Partial<Write> = {}, caller = 'web'): Call {
  return (id) => write(verb, target, { ...fields, actionIds: [id] }, caller)(id);
}

/** By default, the call of a stored function. */
export function unread(fields: Partial<TracedCall> = {}): Call {
  return () => ({
    ...anyCall,
    caller: 'web',
    server: 'sql',
    label: 'select',
    unchecked: [{ reason: 'procedure', what: 'the function f' }],
    ...fields,
  });
}

/** A Lua script. */
export function script(statement: string, caller = 'worker', valueBytes = 10): Call {
  const unchecked = [{ reason: 'procedure', what: 'a Lua script', statement, valueBytes }] as const;
  return unread({ caller, server: 'redis', label: 'evalsha', unchecked });
}

/** A worker's statement that changes the table `jobs` in a `with` clause. */
export function withClause(statement: string, valueBytes = 10): Call {
  const what = 'a write to jobs in a with clause';
  const unchecked = [{ reason: 'statement', what, table: 'jobs', statement, valueBytes }] as const;
  return unread({ caller: 'worker', label: 'with', unchecked });
}

/** A fault hits the call. */
export function hit(type: 'lose-request' | 'lose-response' | 'kill-caller', call: Call): Call {
  return (id) => {
    const { committed, unchecked, ...request } = call(id);
    return { ...(type === 'lose-request' ? { ...request, responseBytes: null } : call(id)), effect: { type } };
  };
}

/** A call to a database behind TLS, which only its size tells from another. */
export function encrypted(requestBytes: number): Call {
  const unchecked = [{ reason: 'tls', what: 'MySQL with TLS', remedy: 'turn TLS off', isDatabase: true }] as const;
  return unread({ server: 'db', label: 'TLS', access: 'unknown', requestBytes, unchecked });
}

/** The call comes after the end of the action. */
export function late(call: Call): Call {
  return (id) => ({ ...call(id), atMs: 5_000 });
}

/** The call belongs to this request of the action's command. */
export function inRequest(request: string, call: Call): Call {
  return (id) => ({ ...call(id), request });
}

export function inOneCommit(first: Call, ...others: readonly Call[]): Call {
  return (id) => ({ ...first(id), committed: [first, ...others].flatMap((call) => call(id).committed ?? []) });
}

export function recordOf(calls: readonly Call[], id: number) {
  const trace = calls.map((call) => call(id));
  const writes = writesIn(trace).map((one) => {
    const request = trace.find(({ committed }) => committed === one.commit)?.request;
    return request === undefined ? one : { ...one, request };
  });
  return { writes, calls: trace, unchecked: trace.filter(({ unchecked }) => unchecked), isTruncated: false };
}

export function learned(
  clean: readonly Call[],
  idle: readonly Call[] = [],
  plan: Partial<Answers> = {},
  roleOf?: RoleOf,
) {
  const records = [1, 2, 3].map((id) => recordOf(clean, id));
  return baselineOf(
    records,
    idle.map((call) => call(0)),
    { ...noLists, ...plan },
    { roleOf },
  );
}
