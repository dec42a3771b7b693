/** Recognizes a line of text that reports an error in words, whichever program has written it. Pure. */

/** A value that says that there is no error. */
const nothing = String.raw`["']?\s*[:=]\s*(?:null|undefined|<?nil>?|none|false|0|''|""|\[\]|\{\})(?![\w.])`;
const noError = new RegExp(String.raw`^\W*err(?:or)?${nothing}`, 'i');
/** A word is not part of a path, a flag or a name, and neither a count of zero nor a negation. */
const errorWord = new RegExp(
  String.raw`(?<![\w/.\\@?&#$-]|\b(?:0|no|zero|without|not) )(?:errors?|fatal|fail|failed|failures?|panic(?:ked)?|exception)` +
    String.raw`(?![\w/\\=(-]|\.\w|${nothing})`,
  'i',
);

/** `line` has no colours. */
export function reportsError(line: string): boolean {
  return errorWord.test(line);
}

/** Whether the line is a field such as `error: null`, which looks like a level. */
export function deniesError(line: string): boolean {
  return noError.test(line);
}
