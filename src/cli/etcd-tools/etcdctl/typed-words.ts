/** Cuts the lines that people type into words, for `txn` and `watch -i`. */
import { goUnquote } from '../../../base/go/unquote.ts';
import { exitCode, Failure } from '../cobra/failure.ts';

const word = /"(?:[^"\\]|\\.)*"|'[^']*'|[^'"\t\n\f\r ][^\t\n\f\r ]*/g;

/** Words in single quotes are taken as they are, those in double quotes as in Go. Throws a Failure for an escape that does not exist. */
export function typedWords(line: string): readonly string[] {
  return (line.match(word) ?? []).map((typed) => {
    if (typed.startsWith("'")) return typed.slice(1, -1);
    if (!typed.startsWith('"')) return typed;
    const unquoted = goUnquote(typed);
    if (unquoted === null) throw new Failure(exitCode.badInput, 'invalid syntax');
    return unquoted.value;
  });
}
