/** Bounds a map whose keys a caller of the relay chooses, such as the names of prepared statements. Pure. */
const entriesMax = 10_000;

/** Sets the entry, and forgets the oldest one if there are too many. */
export function remember<Key, Value>(entries: Map<Key, Value>, key: Key, value: Value): void {
  if (entries.set(key, value).size <= entriesMax) return;
  const [oldest] = entries.keys();
  if (oldest !== undefined) entries.delete(oldest);
}
