/** Says whether a small history keeps a promise, by trying every order of its operations on a model. It shares no code with the checkers. */
import type { Operation, WorkloadHistory } from '../../../../src/chaos/history/workloads/history.ts';

type Operations = readonly Operation[];

export function keepsPromise(history: WorkloadHistory): boolean {
  const operations = history.operations.filter(
    ({ outcome, type }) => outcome === 'ok' || type === 'release' || (outcome === 'unknown' && type !== 'read'),
  );
  return { register, set, counter, queue, lock }[history.workload]({ ...history, operations });
}

const inTime = (a: Operation, b: Operation) => a.returnMs < b.callMs;

/** `step` returns the states that an operation can lead to. One without an answer may be left out. */
function hasOrder<State>(
  all: Operations,
  start: State,
  step: (state: State, one: Operation) => readonly State[],
  precedes = inTime,
): boolean {
  const from = (left: Operations, state: State): boolean =>
    left.every(({ outcome }) => outcome === 'unknown') ||
    left.some(
      (one) =>
        !left.some((other) => precedes(other, one)) &&
        step(state, one).some((next) =>
          from(
            left.filter((other) => other !== one),
            next,
          ),
        ),
    );
  return from(all, start);
}

function register({ operations, guarantees: { consistency, allow } }: WorkloadHistory): boolean {
  const step = (state: unknown, { type, answer, value, expected }: Operation) => {
    if (type === 'read') return answer === state ? [state] : [];
    if (answer === false) return state === expected ? [] : [state];
    return type === 'write' || state === expected ? [value] : [];
  };
  if (consistency === 'linearizable') return hasOrder<unknown>(operations, null, step);
  const accepted = operations.filter(({ answer }) => answer !== false);
  const isWritten = accepted.every(({ answer, expected, returnMs }) => {
    const found = answer === true ? expected : answer;
    return found === null || accepted.some(({ value, callMs }) => value === found && callMs <= returnMs);
  });
  const writesAndEnd = accepted.flatMap((one) =>
    one.phase === 'final' ? one : one.type === 'read' ? [] : { ...one, type: 'write' as const },
  );
  if (!isWritten || !(allow.includes('lost') || hasOrder<unknown>(writesAndEnd, null, step))) return false;
  return (
    consistency === 'eventual' ||
    hasOrder<unknown>(accepted, null, step, (a, b) => a.client === b.client && inTime(a, b))
  );
}

function set({ operations, guarantees }: WorkloadHistory): boolean {
  const elements = new Set(operations.flatMap(({ value, answer }) => [value ?? answer].flat()));
  return [...elements].every((element) =>
    hasOrder(
      operations.filter(({ value = element }) => value === element),
      'new',
      (state, { type, answer, phase, outcome }) => {
        if (type !== 'read') return type === 'add' && outcome === 'unknown' ? [type, 'rolled back'] : [type];
        const has = [answer].flat().includes(element);
        const mayLag = guarantees.consistency === 'eventual' && phase !== 'final';
        return (mayLag ? !has || state !== 'new' : has === (state === 'add')) ? [state] : [];
      },
    ),
  );
}

function counter({ operations, guarantees }: WorkloadHistory): boolean {
  const adds = operations.filter(({ type }) => type === 'add');
  const reads = operations.filter(({ type }) => type === 'read');
  const isStrict = guarantees.consistency === 'linearizable';
  const goesBack = reads.some((a) => reads.some((b) => inTime(a, b) && Number(a.answer) > Number(b.answer)));
  if (isStrict && goesBack && adds.every(({ value }) => Number(value) >= 0)) return false;
  return reads.every((read) => {
    let sums = [0];
    for (const add of adds.filter((one) => !inTime(read, one))) {
      const isCertain = inTime(add, read) && (isStrict || read.phase === 'final');
      sums = [...sums.map((sum) => sum + Number(add.value)), ...(isCertain ? [] : sums)];
    }
    return Math.min(...sums) <= Number(read.answer) && Number(read.answer) <= Math.max(...sums);
  });
}

function queue({ operations, guarantees: { allow } }: WorkloadHistory): boolean {
  const start: { waiting: unknown[]; out: unknown[] } = { waiting: [], out: [] };
  return hasOrder(operations, start, (state, one) => {
    const { waiting, out } = state;
    if (one.type === 'enqueue')
      return [{ waiting: [...waiting, one.value], out }, ...(allow.includes('lost') ? [state] : [])];
    if (one.outcome === 'ok' && one.answer === null)
      return one === operations.at(-1) && waiting.length > 0 ? [] : [state];
    if (out.includes(one.answer)) return allow.includes('repeated') ? [state] : [];
    return (allow.includes('reordered') ? waiting : waiting.slice(0, 1))
      .filter((value) => one.outcome === 'unknown' || value === one.answer)
      .map((value) => ({ waiting: waiting.filter((other) => other !== value), out: [...out, value] }));
  });
}

function lock({ operations, guarantees: { allow } }: WorkloadHistory): boolean {
  const start: { holder: unknown; token: number } = { holder: null, token: 0 };
  return hasOrder(operations, start, (state, { type, value, answer }) => {
    if (type === 'release') return [state.holder === value ? { ...state, holder: null } : state];
    if (!answer) return [state];
    const isFree = state.holder === null || allow.includes('expired');
    return isFree && Number(answer) > state.token ? [{ holder: value, token: Number(answer) }] : [];
  });
}
