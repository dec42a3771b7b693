/** Gives the line to write for a step from memory, such as `kill: leader`. The wrong forms stay errors. Pure. */
import type { YamlPath } from '../../base/files/yaml.ts';
import { valueAt } from '../../base/json-value.ts';
import { faultKinds } from '../../faults/table.ts';

/** Returns the hint for the key or value at `path` of the file's content, or undefined if it has no known right form. */
export function stepHint(path: YamlPath, content: unknown): string | undefined {
  const isInStep = (path[0] === 'steps' || path[0] === 'setup') && typeof path.at(-2) === 'number';
  if (!isInStep) return undefined;

  const step = path.slice(0, -1).reduce(childOf, content);
  const line = rightLine(String(path.at(-1)), step);
  return line === undefined ? undefined : `write ${line}`;
}

function childOf(parent: unknown, key: PropertyKey): unknown {
  return Array.isArray(parent) ? parent[Number(key)] : valueAt(parent, String(key));
}

function rightLine(key: string, step: unknown): string | undefined {
  const value = valueAt(step, key);
  const text = typeof value === 'string' ? value : undefined;
  const time = typeof value === 'number' ? `${value}s` : (text ?? '5s');
  const has = (other: string): boolean => valueAt(step, other) != null;

  if (key === 'sleep') return `wait: ${time}`;
  if (key === 'duration' || key === 'timeout') {
    const isFault = has('fault') || faultKinds.some(({ type }) => has(type));
    const lasts = isFault || (key === 'duration' && has('writes'));
    return `${lasts ? 'for' : 'within'}: ${time}`;
  }

  if (has('fault')) return undefined;
  if (key === 'heal') return 'fault: heal --all';
  const kind = faultKinds.find(({ type }) => type === key);
  if (kind === undefined) return undefined;
  // `pause: 2s` and `delay: 2s` mean a wait.
  if (/^[\d.]+m?s$/.test(text ?? '')) return `wait: ${time}`;
  return `fault: ${text === undefined ? kind.example : `${key} ${text}`}`;
}
