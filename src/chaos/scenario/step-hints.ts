/** Gives the line to write for a step from memory, such as `kill: leader`. The wrong forms stay errors. Pure. */
import type { YamlPath } from '../../base/files/yaml.ts';
import { valueAt } from '../../base/json/json-value.ts';
import { parseFault } from '../../faults/planning/parse.ts';
import { type FaultCommand, faultKinds, verbOf } from '../../faults/table.ts';

/** Returns the hint for the key or value at `path` of the file's content, or undefined if it has no known right form. */
export function stepHint(path: YamlPath, content: unknown): string | undefined {
  const isInStep = (path[0] === 'steps' || path[0] === 'setup') && typeof path.at(-2) === 'number';
  if (!isInStep) return undefined;

  const step = path.slice(0, -1).reduce(childOf, content);
  return hintFor(String(path.at(-1)), step);
}

function childOf(parent: unknown, key: PropertyKey): unknown {
  return Array.isArray(parent) ? parent[Number(key)] : valueAt(parent, String(key));
}

function hintFor(key: string, step: unknown): string | undefined {
  const value = valueAt(step, key);
  const text = typeof value === 'string' ? value : undefined;
  const time = typeof value === 'number' ? `${value}s` : (text ?? '5s');
  const has = (other: string): boolean => valueAt(step, other) != null;

  if (key === 'sleep') return `write wait: ${time}`;
  if (key === 'duration' || key === 'timeout') {
    const fault = faultIn(valueAt(step, 'fault'));
    if (fault !== null && !verbOf(fault).lasts) return `remove it, because ${fault.type} takes no duration`;
    if (isDuration(valueAt(step, 'wait'))) return 'remove it, because this wait has a duration already';

    const isFault = has('fault') || faultKinds.some(({ type }) => has(type));
    const lasts = isFault || (key === 'duration' && has('writes'));
    return `write ${lasts ? 'for' : 'within'}: ${time}`;
  }

  if (has('fault')) return undefined;
  if (key === 'heal') return 'write fault: heal --all';
  const kind = faultKinds.find(({ type }) => type === key);
  if (kind === undefined) return undefined;
  // `pause: 2s` and `delay: 2s` mean a wait.
  if (isDuration(text)) return `write wait: ${time}`;
  const isValid = text !== undefined && faultIn(`${key} ${text}`) !== null;
  return isValid ? `write fault: ${key} ${text}` : `write it after fault:, as in fault: ${kind.example}`;
}

function faultIn(text: unknown): FaultCommand | null {
  const parsed = typeof text === 'string' ? parseFault(text.trim().split(/\s+/)) : null;
  return parsed?.ok === true ? parsed.value : null;
}

function isDuration(text: unknown): boolean {
  return typeof text === 'string' && /^[\d.]+(?:ms|s|m|h)$/.test(text);
}
