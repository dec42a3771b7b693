/**
 * Parses a `.goreman` or `.foreman` file, which sets flags in the spelling of those tools. Pure. This module is loaded
 * only if there is such a file.
 */

import { goScalar } from '../../base/files/go-yaml.ts';
import { type Problem, severityOf } from '../../base/files/problem.ts';
import { YamlText } from '../../base/files/yaml.ts';
import { ok, type Result } from '../../base/result.ts';
import { suggest } from '../../base/text/suggest.ts';
import type { Flag } from '../command-line/flags.ts';
import { settingsFlags } from '../command-line/shared-flags.ts';

type FlagName = keyof typeof settingsFlags;

/** One setting of the file. The setting's value has been checked. */
export interface FileSetting {
  readonly flag: FlagName;
  readonly value: unknown;
  /** The value as it is written in the file. */
  readonly text: string;
  readonly file: string;
  readonly line: number;
}

export interface SettingsFile {
  readonly settings: readonly FileSetting[];
  readonly problems: readonly Problem[];
}

/** The keys of each file, and the flags that the keys set. Null means that the key has no meaning here. */
const settingsFiles: Readonly<Record<string, Readonly<Record<string, FlagName | null>>>> = {
  '.goreman': {
    procfile: 'procfile',
    port: 'rpc-port',
    basedir: 'basedir',
    baseport: 'base-port',
    exit_on_error: 'exit-on-error',
    envfiles: 'env',
    args: null,
  },
  '.foreman': {
    procfile: 'procfile',
    root: 'basedir',
    color: 'color',
    env: 'env',
    formation: 'formation',
    port: 'base-port',
    timeout: 'grace',
    timestamp: 'timestamps',
    app: 'app',
    log: 'log',
    user: 'user',
    run: null,
    template: null,
  },
};

/** Parses the text of a file. Never throws on user input. */
export function parseSettings(file: string, text: string): SettingsFile {
  const keys = settingsFiles[file] ?? {};
  const yaml = new YamlText(text);
  const problems: Problem[] = [];
  const settings: FileSetting[] = [];
  const report = (offset: number, severity: Problem['severity'], message: string) =>
    problems.push({
      file,
      ...yaml.position(offset),
      ...severityOf(severity, 'ignored-flag'),
      code: 'settings',
      message,
    });
  const content = yaml.read((scalar) => {
    const value = goScalar(scalar);
    return value === null ? null : { written: scalar.source ?? '', meant: String(value) };
  });
  if (!content.ok) {
    for (const { offset, message } of yaml.problems.length > 0 ? yaml.problems : [content.error]) {
      report(offset, 'error', message);
    }
    return { settings, problems };
  }
  if (content.value === null) return { settings, problems };
  if (typeof content.value !== 'object' || Array.isArray(content.value) || isWord(content.value)) {
    report(yaml.offsetAt([], 'value'), 'error', 'expected lines such as `procfile: Procfile.dev`');
    return { settings, problems };
  }
  for (const [name, value] of Object.entries(content.value)) {
    const at = yaml.offsetAt([name], 'key');
    const flag = Object.hasOwn(keys, name) ? keys[name] : undefined;
    if (flag === undefined) {
      const near = suggest(name, Object.keys(keys));
      report(at, 'warning', `unknown setting ${name} is ignored${near === null ? '' : `: did you mean ${near}?`}`);
      continue;
    }
    if (flag === null) {
      report(at, 'warning', `${name} is ignored, because clusterctl does not support it`);
      continue;
    }
    const parsed = parseValue(flag, value);
    if (parsed === null) report(at, 'error', `${name}: expected one value`);
    else if (!parsed.ok) report(yaml.offsetAt([name], 'value'), 'error', `${name}: ${parsed.error}`);
    else settings.push({ flag, ...parsed.value, file, line: yaml.position(at).line });
  }
  return { settings, problems };
}

/** A value as it is written in the file, and the value that YAML takes it for, as text: `yes` means `true`. */
interface Word {
  readonly written: string;
  readonly meant: string;
}

function isWord(value: unknown): value is Word {
  return typeof value === 'object' && value !== null && 'meant' in value && typeof value.meant === 'string';
}

/** Parses a value with its flag, first as it is written, then as YAML understands it. A list becomes its words with commas between them. */
function parseValue(flag: FlagName, value: unknown): Result<Pick<FileSetting, 'value' | 'text'>, string> | null {
  const words: unknown[] = Array.isArray(value) ? value : [value];
  if (!words.every(isWord)) return null;
  const declared: Flag<unknown> = settingsFlags[flag];
  const parse = (text: string) => declared.parse(text, declared.default);
  const text = words.map((word) => word.written).join(',');
  const written = parse(text);
  if (written.ok) return ok({ value: written.value, text });
  const meant = parse(words.map((word) => word.meant).join(','));
  return meant.ok ? ok({ value: meant.value, text }) : written;
}
