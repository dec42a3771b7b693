/** Reads the `.env` files that the user means, and says what is wrong with them. */
import type { EnvironmentVariables } from '../base/environment-variables.ts';
import { readTextFile } from '../base/files/text-file.ts';
import { err, ok, type Result } from '../base/result.ts';
import { reasonOf } from '../base/thrown.ts';
import { mergeEnvFiles, type Variable } from '../supervisor/env-file/merge.ts';
import { type EnvFile, parseEnvFile } from '../supervisor/env-file/parse.ts';
import { checkTrust } from './file-trust.ts';
import type { RunOptions } from './options.ts';
import { type Refusal, type Say, sayProblems } from './say.ts';

/** The options that name the files, and those on which trust in them depends. */
export type EnvChoice = Pick<RunOptions, 'envFiles' | 'envRules' | 'members' | 'procfile'>;

/** This file may be missing, but a file that the user names may not. A folder of this name belongs to another program, such as a venv. */
const defaultFile = '.env';

/** Returns the files that these options mean, whether they exist or not. */
export function envFilesOf({ envFiles }: Pick<RunOptions, 'envFiles'>): readonly string[] {
  return envFiles ?? [defaultFile];
}

/** Returns every variable of every file, in order. `environment` is what their values are added to. */
export function readEnvFiles(
  options: EnvChoice,
  say: Say,
  environment: EnvironmentVariables = process.env,
): Result<readonly Variable[], Refusal> {
  const rules = options.envRules;
  const files: EnvFile[] = [];
  const trust = options.envFiles === null ? checkTrust(defaultFile, options) : null;
  if (trust?.ok === false) {
    say(`${trust.error}, or name the file with --env`);
    return err('failed');
  }
  for (const name of envFilesOf(options)) {
    let text: string;
    try {
      text = readTextFile(name).text;
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : null;
      if (options.envFiles === null && (code === 'ENOENT' || code === 'EISDIR')) continue;
      say(`${name}: cannot read this env file: ${reasonOf(error)}`);
      return err('failed');
    }
    files.push(parseEnvFile(name, text, rules));
  }
  const problems = files.flatMap((file) => file.problems);
  sayProblems(problems, say);
  if (problems.some((problem) => problem.severity === 'error')) return err('usage');
  return ok(mergeEnvFiles(files, environment, rules));
}
