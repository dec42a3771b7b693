/** Writes the history of a workload in Jepsen's format, for Knossos, Elle and Jepsen's own checkers. */
import { hasChanged, type Operation, type WorkloadHistory } from '../workloads/history.ts';
import { sortedBy } from '../workloads/sweep.ts';

export interface JepsenStyle {
  readonly syntax: 'edn' | 'json';
  /** `transactions` are those of Elle's rw-register, and only for registers. */
  readonly model: 'operations' | 'transactions';
}

interface Event {
  readonly operation: Operation;
  readonly process: number;
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly atMs: number;
}

/** Yields the lines of the file. EDN has a map on each line, as history.edn does. JSON is one list. */
export function* jepsenLines({ workload, operations }: WorkloadHistory, style: JepsenStyle): Generator<string> {
  const { syntax, model } = style;
  const hasKeys = operations.some(({ key }) => key !== operations[0]?.key);
  const events = eventsOf(operations);
  if (syntax === 'json') yield '[';
  for (const [index, event] of events.entries()) {
    const { type, key, value, node, phase, outcome } = event.operation;
    const fields = {
      index,
      time: Math.round((event.atMs - (events[0]?.atMs ?? 0)) * 1e3) * 1e3,
      type: Symbol.for(event.type),
      process: event.process,
      ...(model === 'transactions'
        ? { f: Symbol.for('txn'), value: transactionOf(event) }
        : { f: Symbol.for(type), value: hasKeys ? [key, valueIn(event)] : valueIn(event) }),
      ...(workload === 'lock' && { owner: value }),
      ...(type === 'dequeue' && outcome === 'ok' && event.type === 'fail' && { error: Symbol.for('empty') }),
      ...(node !== '' && { node }),
      ...(phase === 'final' && { 'final?': true }),
    };
    const parts = Object.entries(fields).map(([name, value]) =>
      syntax === 'edn' ? `:${name} ${textOf(value, syntax)}` : `"${name}":${textOf(value, syntax)}`,
    );
    yield `{${parts.join(', ')}}${syntax === 'json' && index < events.length - 1 ? ',' : ''}`;
  }
  if (syntax === 'json') yield ']';
}

/** A process of Jepsen does nothing after an operation without an answer, so its client goes on as a new one. */
function eventsOf(operations: readonly Operation[]): readonly Event[] {
  const lastOf = new Map<string, Event>();
  const holders = new Set<unknown>();
  let processes = 0;
  const completions = operations.map((operation): Event => {
    const { client, callMs, returnMs } = operation;
    const last = lastOf.get(client);
    const isFree = last !== undefined && last.type !== 'info' && last.atMs < callMs;
    const type = completionOf(operation, holders);
    const event = {
      operation,
      process: isFree ? last.process : processes++,
      type,
      atMs: type === 'info' ? callMs : returnMs,
    };
    lastOf.set(client, event);
    return event;
  });
  const invocations = completions.map(
    (completion): Event => ({ ...completion, type: 'invoke', atMs: completion.operation.callMs }),
  );
  return sortedBy([...invocations, ...completions], ({ atMs }) => atMs);
}

/** `holders` are the owners that certainly hold a lock. This keeps them up to date. */
function completionOf(operation: Operation, holders: Set<unknown>): Event['type'] {
  const { type, key, value, outcome, answer } = operation;
  if (outcome === 'failed' || answer === false) return 'fail';
  if (type === 'acquire' && hasChanged(operation)) holders.add(`${key} ${value}`);
  // Our release also succeeds for an owner that has never had the lock, or has released it already.
  if ((type === 'release' && !holders.delete(`${key} ${value}`)) || outcome === 'unknown') return 'info';
  return type === 'dequeue' && answer === null ? 'fail' : 'ok';
}

function valueIn({ operation: { type, value, expected, answer }, type: event }: Event): unknown {
  if (type === 'cas') return [numeric(expected), numeric(value)];
  if (value !== undefined && type !== 'acquire' && type !== 'release') return numeric(value);
  if (event !== 'ok' || answer === true) return null;
  return Array.isArray(answer) ? answer.map(numeric) : numeric(answer);
}

function transactionOf(event: Event): unknown {
  const { type, key, value, expected } = event.operation;
  const write = [Symbol.for('w'), key, numeric(value)];
  const read = (found: unknown) => [Symbol.for('r'), key, event.type === 'ok' ? found : null];
  if (type === 'read') return [read(valueIn(event))];
  return type === 'cas' ? [read(numeric(expected)), write] : [write];
}

/** Jepsen's checkers expect numbers. */
function numeric(value: unknown): unknown {
  return typeof value === 'string' && /^(?:0|[1-9]\d{0,14})$/.test(value) ? Number(value) : value;
}

/** A symbol stands for a keyword. */
function textOf(value: unknown, syntax: JepsenStyle['syntax']): string {
  if (Array.isArray(value)) return `[${value.map((item) => textOf(item, syntax)).join(syntax === 'edn' ? ' ' : ',')}]`;
  if (typeof value === 'symbol') return syntax === 'edn' ? `:${value.description}` : `"${value.description}"`;
  return value === null && syntax === 'edn' ? 'nil' : JSON.stringify(value);
}
