/** Reads scenario files, and writes those that are meant to be committed. */

import { writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { formatProblem } from '../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { errnoText } from '../base/go/errno.ts';
import type { Qualifier } from '../base/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { hasPasswords, passwordsSourceOf, withoutPasswords, withPasswords } from './evidence/scenario-copy.ts';
import { parseScenario } from './scenario/parse.ts';
import type { Scenario } from './scenario/scenario.ts';

export interface ScenarioFile {
  readonly file: string;
  /** Includes the passwords of `passwordsFrom`. */
  readonly text: string;
  readonly scenario: Scenario;
  /** What lint has printed, for the reports. */
  readonly qualifiers?: readonly Qualifier[];
}

/** The error has a line for each problem. Throws if the file cannot be read. */
export function readScenarioFile(file: string): Result<ScenarioFile, readonly string[]> {
  const text = restorePasswords(file, readTextFile(file, yamlBytesMax).text);
  if (!text.ok) return text;
  const parsed = parseScenario(file, text.value);
  return parsed.ok ? ok({ file, text: text.value, scenario: parsed.value }) : err(parsed.error.map(formatProblem));
}

/** Writes a scenario that is derived from `origin`, and refers to it for its passwords. Throws if the file exists. */
export function writeDerivedScenario(file: string, text: string, origin: Omit<ScenarioFile, 'scenario'>): void {
  const source = relative(dirname(file), passwordsFileOf(origin.file, origin.text) ?? origin.file);
  const reference = hasPasswords(text) ? `passwordsFrom: ${JSON.stringify(source)}\n` : '';
  writeFileSync(file, withoutPasswords(text) + reference, { flag: 'wx' });
}

function passwordsFileOf(file: string, text: string): string | undefined {
  const source = passwordsSourceOf(text);
  return source === undefined ? undefined : resolve(dirname(file), source);
}

function restorePasswords(file: string, text: string): Result<string, readonly string[]> {
  const source = passwordsFileOf(file, text);
  if (source === undefined) return ok(text);
  try {
    const restored = withPasswords(text, readTextFile(source, yamlBytesMax).text);
    if (restored.ok) return restored;
    const problem = `cannot restore the masked password, because this value is missing or different in ${source}`;
    return err(restored.error.map((path) => `${file}: ${path}: ${problem}: make both values match, or replace ***`));
  } catch (error) {
    const advice =
      'set it to the scenario that has the passwords; after a search with --action, chaos init --action writes one';
    return err([`${file}: passwordsFrom: cannot read ${source}: ${errnoText(error)}: ${advice}`]);
  }
}
