/** `clusterctl chaos lint` prints the mistakes in scenarios. */

import { formatProblem } from '../../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import { errnoText } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseScenario } from '../../chaos/scenario/parse.ts';
import type { Scenario } from '../../chaos/scenario/scenario.ts';
import { sayAll } from '../../run/say.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';

export interface ScenarioFile {
  readonly file: string;
  readonly text: string;
  readonly scenario: Scenario;
}

export function lint(files: readonly string[]): number {
  const read = readScenarios(files);
  if (!read.ok) return exitCode.usage;
  process.stdout.write(read.value.map(({ file }) => `${file}: ok\n`).join(''));
  return exitCode.ok;
}

/** Reads all scenarios, or says what is wrong with them. */
export function readScenarios(files: readonly string[]): Result<readonly ScenarioFile[], null> {
  if (files.length === 0) complain('name the files of scenarios; clusterctl chaos init writes one');
  const read = files.map(readScenario);
  for (const one of read) if (!one.ok) sayAll(one.error, complain);
  const good = read.flatMap((one) => (one.ok ? [one.value] : []));
  return good.length < Math.max(1, files.length) ? err(null) : ok(good);
}

function readScenario(file: string): Result<ScenarioFile, readonly string[]> {
  try {
    const { text } = readTextFile(file, yamlBytesMax);
    const scenario = parseScenario(file, text);
    return scenario.ok ? ok({ file, text, scenario: scenario.value }) : err(scenario.error.map(formatProblem));
  } catch (error) {
    return err([`${file}: ${errnoText(error)}`]);
  }
}
