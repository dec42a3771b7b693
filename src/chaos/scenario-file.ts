/** Reads scenario files, and writes those that are meant to be committed. */

import { writeFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { formatProblem } from '../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { errnoText } from '../base/go/errno.ts';
import type { Qualifier } from '../base/notices/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { shellWord } from '../base/shell/shell-word.ts';
import { earlyValueOf, hasPasswords, withoutPasswords, withPasswords } from './evidence/scenario-copy.ts';
import { parseScenario } from './scenario/parse.ts';
import type { Scenario } from './scenario/scenario.ts';
import { rerunHeading } from './scenario/search-heading.ts';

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
  writeFileSync(file, derivedText(file, text, origin), { flag: 'wx' });
}

/** Returns the text that `writeDerivedScenario` writes. */
export function derivedText(file: string, text: string, origin: Omit<ScenarioFile, 'scenario'>): string {
  const source = relative(baseOf(file, text), passwordsFileOf(origin.file, origin.text) ?? origin.file);
  return withoutPasswords(text) + (hasPasswords(text) ? `passwordsFrom: ${JSON.stringify(source)}\n` : '');
}

/** Returns the text of a found scenario for the path `copy`, with paths that are relative to the working folder. Throws if the file cannot be read. */
export function portableCopy(file: string, copy: string): string {
  const { text } = readTextFile(file, yamlBytesMax);
  const document = parseDocument(
    text.replaceAll(rerunHeading + shellWord(file), () => rerunHeading + shellWord(copy)),
    {
      schema: 'failsafe',
    },
  );
  const passwords = passwordsFileOf(file, text);
  document.set('cwd', relative('', resolve(baseOf(file, text), earlyValueOf(text, 'cwd') ?? '.')) || '.');
  if (passwords !== undefined) document.set('passwordsFrom', relative('', passwords));
  document.set('relativeTo', 'command');
  return document.toString({ lineWidth: 0 });
}

/** Returns the folder to which `cwd` and `passwordsFrom` are relative. */
function baseOf(file: string, text: string): string {
  return earlyValueOf(text, 'relativeTo') === 'command' ? '.' : dirname(file);
}

function passwordsFileOf(file: string, text: string): string | undefined {
  const source = earlyValueOf(text, 'passwordsFrom');
  return source === undefined ? undefined : resolve(baseOf(file, text), source);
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
