/** Reads the role of a member of a declared cluster from its response or log. */

import { parseJson, valueAt } from '../../base/json/json-value.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { quoted } from '../../base/text/shortened.ts';
import { captures, type RolePatterns, type RoleQuery } from '../config/clusters.ts';
import { visibleText } from '../output/line-format.ts';
import { LinePattern } from '../output/line-pattern.ts';
import { withTimeLimit } from '../output/time-limit.ts';
import type { Role } from './model.ts';

export interface ReportedRole {
  /** Null if the response names no role. Such a member does not lead. */
  readonly role: Role | null;
  readonly term: number | null;
  /** Absent unless the cluster has the setting `commit`, or the pattern has that group. */
  readonly commit?: number | null;
  /** What is missing from the response, or null. */
  readonly problem: string | null;
  /**
   * Present if no pattern matches the response: the response's line in which a pattern matches only a part, or else the
   * whole response.
   */
  readonly unmatched?: string;
}

const roles = ['leader', 'candidate', 'follower'] as const;

/** The time limit for finding the groups in a line that has matched. */
const termMs = 200;
/**
 * A time limit starts a thread, which delays the report of a role on a busy machine. So few lines go without a time
 * limit.
 */
const fewLines = 4;
/** So many lines of an unmatched response are searched for a line that a pattern nearly matches. */
const nearLinesMax = 50;

/** The role in a log line. Fails if a pattern times out. */
type Reading = Result<ReportedRole, string>;

/** Returns a function that extracts roles from log lines. */
export function lineReader(patterns: RolePatterns): (lines: readonly string[]) => readonly Reading[] {
  return matcher(patterns, (pattern) => pattern);
}

/**
 * Returns a response parser, which fails if a response is unusable. A pattern must match a whole line, so that `leader`
 * does not match "no leader".
 */
export function answerReader(
  { path, termPath, commitPath }: Pick<RoleQuery, 'path' | 'termPath' | 'commitPath'>,
  patterns: RolePatterns,
): (answer: string) => Reading {
  const match = matcher(patterns, (pattern) => `^(?:${pattern})$`);
  const matchPart = lineReader(patterns);
  const roleIn = (text: string): Reading => {
    const lines = text.split('\n').map((line) => line.trim());
    const found = match(lines);
    const [first] = roles.flatMap((role) => found.filter((match) => !match.ok || match.value.role === role));
    if (first !== undefined) return first;
    if (text === '') return ok(noRole(`${path ?? 'the answer'} is empty`));
    const unmatched = lines.slice(0, nearLinesMax).find((line) => matchPart([line]).length > 0) ?? text;
    if (patterns.follower === null) return ok({ role: 'follower', term: null, problem: null, unmatched });
    return ok({ ...noRole(`no pattern matches ${quoted(text)}`), unmatched });
  };
  if (path === null) return (answer) => roleIn(answer.trim());
  return (answer) => {
    const json = parseJson(answer);
    if (json === undefined) return err(`the response is not JSON: ${quoted(answer)}`);
    const text = textAt(json, path);
    const role = text === null ? ok(noRole(`the response has no value at ${path}`)) : roleIn(text);
    if (!role.ok) return role;
    const term = termPath === null ? role.value.term : countOf(textAt(json, termPath));
    const commit = commitPath === undefined ? undefined : countOf(textAt(json, commitPath));
    const problem =
      role.value.problem ??
      (termPath !== null && term === null ? `the response has no term at ${termPath}` : null) ??
      (commit === null ? `the response has no commit index at ${commitPath}` : null);
    return ok({ ...role.value, term, problem, ...(commit !== undefined && { commit }) });
  };
}

/** A line that matches several patterns has the first of their `roles`. */
function matcher(patterns: RolePatterns, wrap: (pattern: string) => string): (lines: readonly string[]) => Reading[] {
  const all = roles.flatMap((role) => {
    const source = patterns[role];
    if (source === null) return [];
    const regex = new RegExp(wrap(source), 'u');
    return [
      {
        role,
        regex,
        pattern: new LinePattern(regex),
        hasTerm: captures(source, 'term'),
        hasCommit: captures(source, 'commit'),
      },
    ];
  });
  return (lines) => {
    const results = all.map(({ pattern }) =>
      lines.length <= fewLines ? lines.map((line) => pattern.test(line)) : pattern.testAll(lines),
    );
    return lines.flatMap((line, at): Reading[] => {
      const index = results.findIndex((matches) => matches[at] !== 'no match');
      const found = all[index];
      if (found === undefined) return [];
      if (results[index]?.[at] === 'undecided') return [err(found.pattern.tooSlowOn(line))];
      const match = () => found.regex.exec(visibleText(line)) ?? found.regex.exec(line);
      const groupsOf = () => match()?.groups ?? null;
      const hasGroups = found.hasTerm || found.hasCommit;
      const groups = !hasGroups ? null : found.pattern.isQuickOn(line) ? groupsOf() : withTimeLimit(termMs, groupsOf);
      const commit = found.hasCommit && { commit: countOf(groups?.['commit'] ?? null) };
      return [ok({ role: found.role, term: countOf(groups?.['term'] ?? null), ...commit, problem: null })];
    });
  };
}

function noRole(problem: string): ReportedRole {
  return { role: null, term: null, problem };
}

/** Parses a term or an index. Null unless a `number` holds the value exactly. */
function countOf(text: string | null): number | null {
  return text !== null && /^\d+$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : null;
}

/** Returns the string, number or boolean at a path such as `members.0.state`, as a string. Null if there is none. */
function textAt(json: unknown, path: string): string | null {
  const value = valueAt(json, path);
  return value === undefined || typeof value === 'object' ? null : String(value);
}
