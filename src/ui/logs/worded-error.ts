/** Recognizes a line of text that reports an error in words, whichever program has written it. Pure. */

/** A value ends with the line, a delimiter or the next field. In `error: null pointer`, it does not. */
const valueEnd = String.raw`(?=\s*(?:$|[,;|()}\]]|\.(?!\w))|\s+[\w"']+[:=])`;
/** A value that says that there is no error. */
const nothing = String.raw`(?:["']?\s*[:=]\s*(?:null|undefined|<?nil>?|none|false|0|''|""|\[\]|\{\})|\s+0)${valueEnd}`;
const noError = new RegExp(String.raw`^\W*err(?:or)?${nothing}`, 'i');
/** A count of zero or a negation. The zero in `worker 0 failed to start` is a name. */
const negation = String.raw`(?<![\w.:-])(?:0|no|zero|without|not) (?!failed (?:to|with)\b)|\bno (?:\w+ ){1,3}(?=errors|failures)`;
/** A word is not part of a path, a flag or a name. */
const errorWord = new RegExp(
  String.raw`(?<![\w/.\\@?&#$-])(?=[efp])(?<!${negation})(?:errors?|err(?=[!:])|fatal|fail|failed|failures?|panic(?:ked)?|exception)` +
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
