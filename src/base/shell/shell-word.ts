/** Quotes a text, if necessary, so that a shell reads it as one word. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./\u00b1\u00b5-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Matches the next part of a word: text in quotes, an escaped character, or plain characters. */
const part = /'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\([\s\S])|([^\s'"\\]+)/y;

/** Cuts a line into words as a shell does, without expanding anything. Returns null if a quote has no end. */
export function shellWords(line: string): readonly string[] | null {
  const words: string[] = [];
  for (let at = 0; at < line.length;) {
    if (/\s/.test(line[at] ?? '')) {
      at++;
      continue;
    }
    let word = '';
    while (at < line.length && !/\s/.test(line[at] ?? '')) {
      part.lastIndex = at;
      const found = part.exec(line);
      if (found === null) return null;
      const [whole, single, double, escaped, plain] = found;
      word += single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? plain ?? '';
      at += whole.length;
    }
    words.push(word);
  }
  return words;
}
