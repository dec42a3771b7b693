/** Names the cause of common slips in YAML, where the parser or the schema only reports their effect. Pure. */
import type { Problem } from '../../base/files/problem.ts';

/** Returns the problems in a file, with clearer messages for those that such a slip explains. */
export function explainSlips(problems: readonly Problem[], text: string): readonly Problem[] {
  const lines = text.split(/\r\n?|\n/);
  const explained = problems.map((problem) => explain(problem, lines));
  // One slip can cause several problems.
  return [
    ...new Map(explained.map((problem) => [`${problem.line}:${problem.column}:${problem.message}`, problem])).values(),
  ];
}

function explain(problem: Problem, lines: readonly string[]): Problem {
  const [line = '', next = ''] = lines.slice(problem.line - 1);
  if (problem.code === 'yaml') {
    const [beforeSign] = /^.*\b(?:leaderless|writeGap|outage|latency): *(?=>)/.exec(line) ?? [];
    if (beforeSign !== undefined)
      return {
        ...problem,
        column: beforeSign.length + 1,
        message: 'a limit is a maximum, so > is not allowed',
        hint: 'write < 3s',
      };
    const [beforeShare] = /^.*\bgood: *(?=>)/.exec(line) ?? [];
    if (beforeShare !== undefined)
      return {
        ...problem,
        column: beforeShare.length + 1,
        message: 'good is a minimum, written without >',
        hint: 'write good: 99%',
      };
    const [nextIndent] = /^ +(?=[\w-]+:(?: |$))/.exec(next) ?? [];
    const [, indent] = /^([ -]*)[\w-]+: +[^\s#]/.exec(line) ?? [];
    if (indent !== undefined && nextIndent !== undefined && nextIndent.length > indent.length) {
      const place = { line: problem.line + 1, column: nextIndent.length + 1 };
      return { ...problem, ...place, message: 'this line is indented too far', hint: 'align it with the key above' };
    }
  }
  const isAfterComma = /\S,$/.test([...line].slice(0, problem.column - 1).join(''));
  const hasNoValue = /^[^:]*(?:[,}]|$)/.test([...line].slice(problem.column - 1).join(''));
  if (problem.unknownKey !== undefined && isAfterComma && hasNoValue)
    return { ...problem, hint: 'inside { }, a comma ends the value: put quotes around words with a comma' };
  return problem;
}
