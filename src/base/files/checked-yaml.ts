/** Reads a user's YAML file against a schema. Each error becomes a problem with its line and column. */
import type { core, ZodType } from 'zod';
import { err, ok, type Result } from '../result.ts';
import type { Problem } from './problem.ts';
import { type YamlPath, YamlText } from './yaml.ts';
import type { ReadScalar, YamlProblem } from './yaml-values.ts';

/** The schema of a kind of file, and its naming in messages. */
export interface YamlFormat<T> {
  readonly schema: ZodType<T>;
  /** Returns the keys that are known at a path, for the hint on an unknown one. There is no hint if it returns none. */
  keysAt(path: YamlPath): readonly string[];
  /** Returns the display name of the value at a path, such as `web.grace`. The root has an empty name. */
  nameOf(path: YamlPath): string;
  /** Returns a better hint for an error of the schema at a path, if there is one. `content` is the whole file. */
  hintAt?(path: YamlPath, content: unknown): string | undefined;
  /** Reads values that are neither lists nor maps. By default, YAML decides what they are. */
  readonly readScalar?: ReadScalar;
}

/** A semantic error in a part of a file that the schema accepts. */
export interface Complaint {
  readonly path: YamlPath;
  /** Whether the key or the value at `path` is wrong. */
  readonly target: 'key' | 'value';
  readonly message: string;
  readonly hint?: string;
  readonly unknownKey?: string;
}

export interface CheckedYaml<T> {
  readonly data: T;
  /** Returns the complaints with the places in the file that they point at. */
  problemsOf(complaints: readonly Complaint[]): readonly Problem[];
  /** Returns the line on which the value at a path begins, counted from 1. */
  lineOf(path: YamlPath): number;
}

/** Each check of a quoted value validates the whole file again. */
const quoteChecksMax = 20;

/** Reads the text of a file. An empty one counts as an empty map. Never throws on user input. */
export function readYaml<T>(
  file: string,
  text: string,
  format: YamlFormat<T>,
): Result<CheckedYaml<T>, readonly Problem[]> {
  const yaml = new YamlText(text);
  const problemAt = (code: string, { offset, message, hint }: YamlProblem): Problem => {
    const place = yaml.position(offset);
    return { file, ...place, severity: 'error', code, message, ...(hint !== undefined && { hint }) };
  };
  const value = yaml.read(format.readScalar);
  if (!value.ok) {
    const fence = text.search(/^```/m);
    if (fence >= 0)
      return err([
        problemAt('yaml', {
          offset: fence,
          message: 'a Markdown fence is not YAML',
          hint: 'remove the lines with ```',
        }),
      ]);
    const problems = yaml.problems.length > 0 ? yaml.problems : [value.error];
    return err(problems.map((problem) => problemAt('yaml', problem)));
  }
  const problemsOf = (complaints: readonly Complaint[]) =>
    complaints.map(({ path, target, unknownKey, ...complaint }) => ({
      ...problemAt('config', { offset: yaml.offsetAt(path, target), ...complaint }),
      ...(unknownKey !== undefined && { unknownKey }),
    }));
  const checked = format.schema.safeParse(value.value ?? {});
  const lineOf = (path: YamlPath) => yaml.position(yaml.offsetAt(path, 'value')).line;
  if (checked.success) return ok({ data: checked.data, problemsOf, lineOf });
  const space = yaml.noBreakSpace();
  if (space !== null) return err([problemAt('yaml', space)]);
  let quoteChecks = quoteChecksMax;
  const withHint = (complaint: Complaint): Complaint => {
    const isQuoted = complaint.target === 'value' && /["']/.test(text.charAt(yaml.offsetAt(complaint.path, 'value')));
    const needsNoQuotes = isQuoted && quoteChecks-- > 0 && fitsUnquoted(value.value, complaint.path, format);
    const hint = needsNoQuotes
      ? 'remove the quotes, which make it a string'
      : format.hintAt?.(complaint.path, value.value);
    return hint === undefined ? complaint : { ...complaint, hint };
  };
  return err(problemsOf(checked.error.issues.flatMap((issue) => complaintsOf(issue, [], format)).map(withHint)));
}

/** Whether the schema accepts the number or the boolean that the string at `path` spells. */
function fitsUnquoted(content: unknown, path: YamlPath, format: YamlFormat<unknown>): boolean {
  const copy: unknown = structuredClone(content);
  const key = path.at(-1);
  const parent = path
    .slice(0, -1)
    .reduce((node, step) => (node instanceof Object ? Reflect.get(node, step) : null), copy);
  if (key === undefined || !(parent instanceof Object)) return false;
  const text: unknown = Reflect.get(parent, key);
  if (typeof text !== 'string' || !/^(?:-?\d+(?:\.\d+)?|true|false)$/.test(text)) return false;

  Reflect.set(parent, key, /\d/.test(text) ? Number(text) : text === 'true');
  const complaints = format.schema.safeParse(copy).error?.issues.flatMap((issue) => complaintsOf(issue, [], format));
  return !complaints?.some((other) => other.path.join() === path.join());
}

function complaintsOf(issue: core.$ZodIssue, above: YamlPath, format: YamlFormat<unknown>): Complaint[] {
  const path = [...above, ...issue.path];
  const about = (of: YamlPath, message: string) => (format.nameOf(of) === '' ? '' : `${format.nameOf(of)}: `) + message;
  if (issue.code === 'unrecognized_keys') {
    const known = format.keysAt(path);
    const hintFor = (key: string): string => {
      const parents = known.filter((parent) => format.keysAt([...path, parent]).includes(key));
      const misplaced = parents.length === 0 ? '' : `${key} is a key below ${parents.join(' or ')}; `;
      return `${misplaced}known are ${known.join(', ')}`;
    };
    return issue.keys.map((key) => ({
      path: [...path, key],
      target: 'key',
      message: about(path, `unknown key ${key}`),
      unknownKey: key,
      ...(known.length > 0 && { hint: hintFor(key) }),
    }));
  }
  if (issue.code === 'invalid_key') {
    const [first] = issue.issues;
    return [{ path, target: 'key', message: about(path.slice(0, -1), first?.message ?? issue.message) }];
  }
  if (issue.code === 'invalid_union') {
    // The only alternative that expects this type of value has the most useful error.
    const meant = issue.errors.find((issues) =>
      issues.every((nested) => nested.path.length > 0 || !isMismatch(nested)),
    );
    if (meant !== undefined && meant.length > 0) return meant.flatMap((nested) => complaintsOf(nested, path, format));
  }
  return [{ path, target: 'value', message: about(path, issue.message) }];
}

/** Whether the value as a whole is of the wrong kind. */
function isMismatch(issue: core.$ZodIssue): boolean {
  return issue.code === 'invalid_type' || issue.code === 'invalid_value' || issue.code === 'invalid_union';
}
