/** Reads JSON of any shape, such as the answers of users' servers. */
import { tryOr } from '../try-or.ts';

/** Returns undefined unless the text is JSON. */
export function parseJson(text: string): unknown {
  return tryOr(() => JSON.parse(text), undefined);
}

/** Returns the value at a path such as `raft.peers.0`, or undefined if there is none. */
export function valueAt(json: unknown, path: string): unknown {
  return path.split('.').reduce(fieldOf, json);
}

function fieldOf(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;
}
