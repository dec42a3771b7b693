/**
 * Recognizes a line of text that reports an error in words, whichever program has written it. The place of the word
 * decides: it must be a label, the verb of a clause, or the last noun of a phrase. In a quotation, a path or a list, or
 * before another noun, it only names something. Pure.
 *
 * Add no further rule here: a new case gets a setting or a message.
 */

/** A value ends with the line, a delimiter or the next field. In `error: null pointer`, it does not. */
const valueEnd = String.raw`(?=\s*(?:$|[,;|()}\]]|\.(?!\w))|\s+[\w"']+[:=])`;
/** A value that says that there is no error. */
const nothing = String.raw`(?:["']?\s*[:=]\s*(?:null|undefined|<?nil>?|none|false|0|''|""|\[\]|\{\})|\s+0)${valueEnd}`;
const noError = new RegExp(String.raw`^\W*err(?:or)?${nothing}`, 'i');
const emptyValue = new RegExp(`^${nothing}`, 'i');

/** A word is not part of a path, a flag or a name. */
const errorWords =
  /(?<![\w/.\\@?&#$+%-]|::)(?:errors?|err|fatal|fail|failed|failures?|panic(?:ked)?|exception)(?![\w/\\(-]|\.\w|::)/gi;
const anyErrorWord = /err|fatal|fail|panic|exception/i;

/** A field of logfmt or of a JSON record that holds an error. */
const errorField = /(?:^|\s)err(?:or)?="[^"]|^\{.*"err(?:or)?": ?(?:"[^"]|\{[^}])/;
/** The message of a record is the program's own text, although it is quoted. */
const messageField = /(?:(?:^|\s)(?:msg|message)=|^\{.*?"(?:msg|message)": ?)"((?:[^"\\]|\\.)*)/;
/** Quotations, and URLs with their queries. An apostrophe begins none. */
const data =
  /"(?:[^"\\]|\\.)*(?:"|$)|(?<!\w)'[^']*'|`[^`']*[`']|\xe2\x80[\x98\x9c].*?\xe2\x80[\x99\x9d]|(?<!\S)[^\s?]*\?\S+=\S*/g;
/** The name of a test that has passed may say anything. */
const passed = /^\s*(?:\xe2\x9c[\x93\x94]|\xe2\x88\x9a|ok\b|(?:--- )?PASS\b)|(?:\.\.\. ok|\sPASSED(?: +\[.*\])?)$/;

/** A line that begins with a cross, or with TAP's verdict, needs no word. */
const crossed = /^\s*(?:\xe2\x9c[\x96-\x98]|\xe2\xa8\xaf|\xc3\x97|not ok) /;
/** A tally overrules the cross, as in `3 problems (0 errors, 3 warnings)`. */
const zeroTally = /[(,] ?0 errors(?:[,)]|$)/;

/** This many characters before a word decide its place. */
const contextMax = 60;

/** What precedes the word. The zero in `worker 0 failed to start` is a name. */
const before = {
  negation: /(?:(?<![\w.:-])(?:0|no|zero|without|not|never)|\bno(?: \w+){1,3}) $/i,
  count: /(?<![\w.:-])[1-9]\d* (?:\w+ )?$/,
  /** Only a header, such as a time or a name in brackets, or the end of another clause. */
  clauseStart: /(?:^[^a-z]*|[:\]|.!>*#-] +|\d\d:\d\d\S* +)$/i,
  /** One name begins the line, as in `npm error`. */
  program: /^[a-z][\w-]* $/,
  /** Also the value of a comparison, or of an environment variable. */
  listItem: /[,(] *$|[^=]= +$|[A-Z]=$/,
  /** A statement of what something does, as in `returns an error`. A report is in the past tense. */
  description: /(?:\b(?!was|has)[a-z]+s|\b(?:should|must|can|may|will) [a-z]+) (?:an?|the) (?:[a-z]+ )?$/,
  cause: /\b(?:with|has|had|because of|due to) (?:an? )?$/,
  /** A condition or a purpose, as in `retry on failure`. */
  preposition: /\b(?:on|upon|for|of|by|as|to|if|when|where|unless|per|into|from|and|or) (?:an? |the )?$/i,
};

/** A participle before a noun, as in `shared library`, is not a predicate. */
const predicate = String.raw`(?:is|are)\b|(?:on|off)$|[a-z]+ed(?:$|[.,;!]| [^a-zA-Z]| (?:to|with|in|on|at|for|from|by|via|[a-z]+ly)\b)`;

/** What follows the word. */
const after = {
  assignment: /^(?:=| = )/,
  label: /^(?:\[\w+\]| [A-Z]*\d+)?(?::|!)/,
  /** The phrase ends here: with the line, with punctuation, before a number or a code, or before a word that is not a noun. */
  phraseEnd:
    /^(?:\s*$|[.,;)\]]|\s+(?:[^a-zA-Z\s]|[A-Z]+\d|E[A-Z]{3,}\b)| (?:to|with|in|on|at|for|from|after|while|when|during|because|due|near|and|but|was|has|again|[a-z]+(?:ed|ly))\b)/,
  /** The sentence goes on, as in `Error reading a file`, but is not about something else, as `Error reporting is enabled` is. */
  sentence: new RegExp(String.raw`^ [a-z]+ (?!${predicate})[^\s\d(]`),
  /** What was being done, as in `an error parsing the body`. */
  activity: new RegExp(String.raw`^ [a-z]+ing(?:: | (?!${predicate})[^\s(])`),
  /** The word begins a label of several words, as in `Error message: timeout`. */
  longLabel: new RegExp(`^(?: [a-z]+){1,2}(?!${nothing}):(?: |$)`, 'i'),
};

/** `line` has no colours, and one character for each byte. */
export function reportsError(line: string): boolean {
  if (crossed.test(line) && !zeroTally.test(line)) return true;
  if (!anyErrorWord.test(line) || passed.test(line)) return false;
  if (errorField.test(line)) return true;
  const text = (messageField.exec(line)?.[1] ?? line).replace(data, '"_"');
  for (const { 0: word, index } of text.matchAll(errorWords))
    if (isReport(word, text.slice(Math.max(0, index - contextMax), index), text.slice(index + word.length)))
      return true;
  return false;
}

function isReport(word: string, left: string, right: string): boolean {
  const name = word.toLowerCase();
  const isVerb = name === 'failed' || name === 'panicked';
  if (after.assignment.test(right) || emptyValue.test(right)) return false;
  if (before.negation.test(left) && !(isVerb && /^ (?:to|with)\b/.test(right))) return false;
  if (after.label.test(right)) return true;
  if (name === 'err') return false;
  const isFirst = before.clauseStart.test(left);
  const endsPhrase = after.phraseEnd.test(right);
  if (before.count.test(left) && endsPhrase) return true;
  if (isVerb && /^ to [a-z]/.test(right)) return true;
  if (before.cause.test(left) && endsPhrase) return true;
  if (before.listItem.test(left) || before.preposition.test(left) || before.description.test(left)) return false;
  if (word === word.toUpperCase()) return isFirst || endsPhrase;
  if (isVerb || name === 'fatal') return endsPhrase || (isFirst && /^ [A-Z]?[a-z]+\b(?!: 0$)/.test(right));
  if (name === 'fail' || name.endsWith('s')) return (isFirst || name === 'fail') && /^ [1-9]/.test(right);
  // A capital in the middle of a sentence makes it a name, as in `Create model Failure`.
  if (word !== name && right === '' && /\b[a-z]+ $/.test(left)) return false;
  if (endsPhrase || before.program.test(left) || after.activity.test(right)) return true;
  return isFirst && (after.sentence.test(right) || after.longLabel.test(right));
}

/** Whether the line is a field such as `error: null`, which looks like a level. */
export function deniesError(line: string): boolean {
  return noError.test(line);
}
