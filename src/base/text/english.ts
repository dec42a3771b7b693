/** Returns `a, b or c`, for example. */
export function listed(words: readonly string[], conjunction: 'and' | 'or'): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} ${conjunction} ${words.at(-1)}`;
}

/** Returns "1 key" or "2 keys", for example. */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}

/** Returns a list such as "a, b, and 3 more". */
export function firstOf(words: readonly string[], countMax: number): string {
  return words.slice(0, countMax).join(', ') + (words.length > countMax ? `, and ${words.length - countMax} more` : '');
}
