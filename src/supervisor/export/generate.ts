/** Generates the files with which another init system runs an application, or says why it cannot. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import { type Application, type ExportFile, fileSafe, logFolder, restartsWhen } from './application.ts';
import { launchd } from './launchd.ts';
import { supervisord } from './supervisord.ts';
import { systemd } from './systemd.ts';
import { upstart } from './upstart.ts';

export const exportFormats = ['systemd', 'upstart', 'supervisord', 'launchd'] as const;

export type ExportFormat = (typeof exportFormats)[number];

/** These run containers. `hand-over.ts` generates their files. */
export const engineNames = ['compose', 'kubernetes'] as const;

export type ExportEngine = (typeof engineNames)[number];

export function isEngine(format: string): format is ExportEngine {
  return engineNames.some((engine) => engine === format);
}

interface Exporter {
  files(app: Application): readonly ExportFile[];
  /** Matches characters that a command or a value cannot have in this format, however it is quoted. */
  readonly impossible: RegExp;
}

// biome-ignore-start lint/suspicious/noControlCharactersInRegex: finding them is the point.
const lineBased = /[\0-\x08\n-\x1f\x7f]/;

const exporters: Readonly<Record<ExportFormat, Exporter>> = {
  systemd: { files: systemd, impossible: /[\0-\x08\v-\x1f\x7f]/ },
  upstart: { files: upstart, impossible: lineBased },
  supervisord: { files: supervisord, impossible: lineBased },
  // XML 1.0 §2.2.
  launchd: { files: launchd, impossible: /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff]/ },
};
const control = /[\0-\x1f\x7f]/;
// biome-ignore-end lint/suspicious/noControlCharactersInRegex: as above.

/** Returns the files in the order in which to write them, or everything that this format cannot express. */
export function generate(format: ExportFormat, app: Application): Result<readonly ExportFile[], string[]> {
  const { files, impossible } = exporters[format];
  const errors = new Set<string>();
  for (const folder of new Set([app.log ?? '', ...app.units.map((unit) => unit.cwd)])) {
    if (control.test(folder))
      errors.add(`${JSON.stringify(folder)}: a folder name must not contain a control character`);
  }
  for (const { entry, command, env, stopSignal } of app.units) {
    if (format === 'launchd' && stopSignal !== 'SIGTERM')
      errors.add(`${entry}: launchd stops with SIGTERM, never ${stopSignal}: set stopSignal: TERM`);
    if (impossible.test(command)) errors.add(`${entry}: ${format} cannot represent ${found(impossible, command)}`);
    for (const [key, value] of Object.entries(env)) {
      if (!/^[A-Za-z_]\w*$/.test(key))
        errors.add(`${JSON.stringify(key)} is not a valid variable name for ${format}: rename the variable`);
      if (impossible.test(value)) errors.add(`${key}: ${format} cannot represent ${found(impossible, value)}`);
    }
  }
  // File names can collide: in upstart, the entry web-1 with the first instance of web; in every format, names that
  // differ only in unsafe characters.
  const generated = files(app);
  const ids = app.units.map((unit) => `${fileSafe(unit.entry)}.${unit.instance}`);
  for (const name of repeated([...generated.map((file) => file.name), ...ids])) {
    errors.add(`two exported objects would be named ${name}: rename an entry`);
  }
  return errors.size > 0 ? err([...errors]) : ok(generated);
}

/** Returns the log folder that must exist before the application starts, or null if the format needs none. */
export function neededLogFolder(format: ExportFormat, app: Application): string | null {
  return format === 'supervisord' || format === 'launchd' ? logFolder(app) : app.log;
}

/** Returns warnings about the settings that the format cannot express, or only in a newer version. */
export function leftOut(format: ExportFormat, { units }: Application): string[] {
  const left: string[] = [];
  const dependent = units.filter((unit) => unit.dependsOn.length > 0).map((unit) => unit.entry);
  if (dependent.length > 0 && format === 'launchd') {
    left.push(`launchd starts all at once: ${[...new Set(dependent)].join(', ')} will not wait for dependencies`);
  }
  if (dependent.length > 0 && format === 'supervisord') {
    left.push(`supervisord starts in order, but waits for nothing to be ready: ${[...new Set(dependent)].join(', ')}`);
  }
  const repeatedTasks = units.filter((unit) => unit.finishes && restartsWhen(unit) !== 'no').map((unit) => unit.entry);
  if (repeatedTasks.length > 0 && format === 'systemd') {
    const names = [...new Set(repeatedTasks)].join(', ');
    left.push(`systemd before 244, as in RHEL 8, refuses tasks that restart: for it, set \`restart: no\` for ${names}`);
  }
  const onTerminal = units.filter((unit) => unit.tty).map((unit) => unit.entry);
  if (onTerminal.length > 0) left.push(`${format} gives no terminal to ${[...new Set(onTerminal)].join(', ')}`);
  return left;
}

export function repeated(names: readonly string[]): string[] {
  return names.filter((name, at) => names.indexOf(name) !== at);
}

function found(pattern: RegExp, text: string): string {
  const character = pattern.exec(text)?.[0] ?? '';
  return character === '\n' ? 'a line break in a value' : `the character ${JSON.stringify(character)}`;
}
