/** Looks into the env files of a project. Values may be secrets: `init` writes only names and ports. */
import { existsSync } from 'node:fs';
import { readProjectFile } from '../../base/files/piped-files.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { tryOr } from '../../base/try-or.ts';
import { effective, mergeEnvFiles } from '../../supervisor/env-file/merge.ts';
import type { EnvFile } from '../../supervisor/env-file/model.ts';
import { parseEnvFile } from '../../supervisor/env-file/parse.ts';
import { reversedOrderErrors } from '../../supervisor/env-file/problems.ts';
import { defaultEnvRules, type EnvRules } from '../../supervisor/env-file/rules.ts';

/** What a project's env files ask of the setting `envRules`. */
interface NeededRules {
  /** Undefined if the default rules will do. */
  readonly envRules: 'compose' | undefined;
  /** Lines for the user, about the values that Compose's rules change although the user did not ask for those rules. */
  readonly notes: readonly string[];
}

/** Skips files and lines that cannot be read; `start` reports those problems. The last file wins. */
export function variablesInFiles(files: readonly string[], rules: EnvRules = defaultEnvRules): Record<string, string> {
  return effective(mergeEnvFiles(parsedFiles(files, rules, {}), {}, rules));
}

/** Returns the example that the user has yet to copy to `.env`, if there is such an example. */
export function uncopiedExample(): string | undefined {
  return existsSync('.env')
    ? undefined
    : ['.env.example', '.env.sample', '.env.template'].find((file) => existsSync(file));
}

/**
 * Chooses Compose's rules if those rules accept all files, and a line that the default rules cannot parse. An example stands
 * in for a missing `.env`.
 */
export function neededRules(names: readonly string[]): NeededRules {
  const files = names.map((name) => (name === '.env' ? (uncopiedExample() ?? name) : name));
  const underCompose = parsedFiles(files, 'compose', process.env);
  const isRefused = underCompose.some(({ problems }) =>
    problems.some(({ severity, code }) => severity === 'error' && code !== 'required'),
  );
  const compared = parsedFiles(files, defaultEnvRules, process.env).map((usual, at) =>
    comparison(usual, underCompose[at] ?? usual),
  );
  if (isRefused || !compared.some(({ isMended }) => isMended)) return { envRules: undefined, notes: [] };

  const notes = compared
    .filter(({ others }) => others.length > 0)
    .map(({ file, others }) => `${file}: envRules: compose also changes ${others.join(', ')}: see clusterctl env`);
  return { envRules: 'compose', notes };
}

/** `isMended`: the default rules refuse a line of the file. `others`: the variables to which Compose's rules give another value. */
function comparison(usual: EnvFile, underCompose: EnvFile) {
  const { file, assignments, problems } = usual;
  const values = new Map(underCompose.assignments.map(({ line, value }) => [line, value]));
  const changed = assignments.filter(({ line, value, template }) => !template && (values.get(line) ?? value) !== value);
  const isMended = problems.some(({ severity }) => severity === 'error');
  return { file, isMended, others: changed.filter(({ builtFrom }) => builtFrom === undefined).map(({ key }) => key) };
}

/** Whether the default rules would refuse this list, as they do `.env.defaults` before `.env`. */
export function seemsReversed(files: readonly string[]): boolean {
  return reversedOrderErrors(parsedFiles(files, defaultEnvRules, process.env), '').length > 0;
}

function parsedFiles(names: readonly string[], rules: EnvRules, environment: EnvironmentVariables): readonly EnvFile[] {
  const files: EnvFile[] = [];
  for (const name of names) {
    const text = tryOr(() => readProjectFile(name).text, null);
    if (text !== null) files.push(parseEnvFile(name, text, rules, { environment, earlier: files }));
  }
  return files;
}
