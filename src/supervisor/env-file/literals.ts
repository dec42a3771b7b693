/** Notices a `${…}` or `$(…)` that the rules of goreman, foreman or overmind leave in a value as text. Pure. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { firstOf } from '../../base/english.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { Assignment, EnvFile } from './model.ts';

/** The warning names no more variables than this. */
const keysShownMax = 10;

/**
 * Returns the field `literal` for a value that has no single quotes. `isExpanded` says which `${NAME}` the rules replace.
 */
export function literalIn(text: string, isExpanded: (name: string) => boolean): Pick<Assignment, 'literal'> {
  const lastBrace = text.lastIndexOf('}');
  const lastParenthesis = text.lastIndexOf(')');
  let hasCommand = false;
  for (const { 0: opening, 1: name, index } of text.matchAll(/(?<!\\)\$(?:\{(?:(\w+)\})?|\()/g)) {
    if (opening === '$(') hasCommand ||= index < lastParenthesis;
    else if (index < lastBrace && (name === undefined || !isExpanded(name))) return { literal: '${…}' };
  }
  return hasCommand ? { literal: '$(…)' } : {};
}

/**
 * Returns the assignments whose literal `${…}` Compose's rules replace. `underCompose` is the same file by those rules.
 * A required variable counts even while it is missing, but a form that Compose refuses, such as `${A/b/c}`, does not.
 */
export function expandedByCompose({ assignments }: EnvFile, underCompose: EnvFile): readonly Assignment[] {
  const values = new Map(underCompose.assignments.map(({ line, value }) => [line, value]));
  const required = new Set(underCompose.problems.filter(({ code }) => code === 'required').map(({ line }) => line));
  return assignments.filter(
    ({ literal, line, value }) =>
      literal !== undefined && literal !== '$(…)' && (required.has(line) || (values.get(line) ?? value) !== value),
  );
}

/** Returns the one warning about a file's literal texts, if the file has any. `isUsed` is false for an assignment that is overridden. */
export function literalWarnings(
  parsed: EnvFile,
  underCompose: EnvFile,
  isUsed: (assignment: Assignment) => boolean,
): readonly Problem[] {
  const { file, assignments } = parsed;
  const literals = assignments.filter(({ literal }) => literal !== undefined);
  const [first] = literals;
  if (first === undefined) return [];

  const expanded = expandedByCompose(parsed, underCompose);
  const mended = expanded.filter(isUsed);
  const refused = underCompose.problems.find(({ severity, code }) => severity === 'error' && code !== 'required');
  const forms = [...new Set(literals.map(({ literal }) => literal))];
  const places = literals.map(({ key, line }) => (line === first.line ? key : `${key} (line ${line})`));
  const keys =
    mended.length === literals.length
      ? ''
      : ` in ${firstOf(
          mended.map(({ key }) => key),
          keysShownMax,
        )}`;
  const remedies = [
    ...(mended.length > 0
      ? [
          `--env-rules compose, or envRules: compose in clusterctl.yaml, expands ${mended[0]?.literal}${keys}${refused === undefined ? '' : `, but refuses line ${refused.line}`}`,
        ]
      : []),
    ...(expanded.length < literals.length || mended.length === 0
      ? ['no shell reads this file, so write the value itself']
      : []),
    'single quotes keep a $ without this message',
  ];
  return [
    {
      file,
      line: first.line,
      column: 0,
      severity: 'warning',
      qualifierCode: 'literal-reference',
      code: 'literal',
      message: `${forms.join(' and ')} ${forms.length === 1 ? 'stays' : 'stay'} literal in ${firstOf(places, keysShownMax)}`,
      hint: remedies.join('; '),
    },
  ];
}
