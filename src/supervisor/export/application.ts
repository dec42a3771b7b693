/** The exported application (instances with command and environment), and the text that all formats share. Pure. */

import type { Templates } from '../env-file/template.ts';
import type { Signal } from '../process/machine.ts';
import type { RestartPolicy } from '../process/restart-policy.ts';
import type { ReadySetting } from '../ready/setting.ts';

/** One instance of an entry. */
export interface Unit {
  readonly entry: string;
  /** The number of this instance within its entry, from 1. */
  readonly instance: number;
  /** The command line for `/bin/sh -c`. */
  readonly command: string;
  /** All variables that the init system does not set itself, including PORT and PS. */
  readonly env: Readonly<Record<string, string>>;
  /** Those of them that mention addresses which depend on where the application runs. */
  readonly templates?: Templates;
  /** The names of those whose values come from env files. */
  readonly fromEnvFiles: readonly string[];
  /** Its named ports. */
  readonly ports?: Readonly<Record<string, number>>;
  /** An absolute path. */
  readonly cwd: string;
  readonly stopSignal: Signal;
  /** The time from that signal to SIGKILL. */
  readonly graceMs: number;
  /** Null if no policy is set. The instance is then started again whenever it ends, as init systems do. */
  readonly restart: RestartPolicy | null;
  /** The limit of that policy, if the user has chosen one. */
  readonly maxRestarts?: number | undefined;
  /** Whether it wants a terminal, which no init system gives it. */
  readonly tty: boolean;
  readonly ready: ReadySetting | null;
  /** True for a task that is done once. It is ready when it has ended with code 0. */
  readonly finishes: boolean;
  /** The instances that start before this one. */
  readonly dependsOn: readonly Pick<Unit, 'entry' | 'instance' | 'finishes'>[];
}

export interface Application {
  /** The name of every file begins with this. It matches `applicationName`. */
  readonly name: string;
  /** The user who runs the application. Null means the user who runs the init system. */
  readonly user: string | null;
  /** The folder for logs as an absolute path. Null means where the format puts them by itself. */
  readonly log: string | null;
  readonly units: readonly Unit[];
}

export interface ExportFile {
  /** The name of the file without its folder. */
  readonly name: string;
  readonly text: string;
  /** True if only its owner may read it, whoever may read its sources. */
  readonly isSecret?: boolean;
}

/** Returns the mode of a generated file, which is no more readable than its sources. */
export function exportMode(sources: readonly number[]): number {
  return 0o600 | sources.reduce((mode, source) => mode & source, 0o044);
}

/** Letters and digits, with single dots, dashes and underscores between them: safe in every format and file system. */
export const applicationName = /^[A-Za-z0-9]+(?:[._-][A-Za-z0-9]+)*$/;

/** The PATH that init systems give a service, at most. */
export const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Returns the folder for logs, for formats without a journal. */
export function logFolder(app: Application): string {
  return app.log ?? `/var/log/${app.name}`;
}

/** Turns a name of the Procfile into a part of a file name. Characters that some format might misread become `_`. */
export function fileSafe(entry: string): string {
  return entry.replace(/[^A-Za-z0-9_.-]/gu, '_');
}

/** Returns the grace period in whole seconds, at least 1. All formats count in seconds. */
export function graceSeconds(unit: Unit): number {
  return wholeSeconds(unit.graceMs);
}

export function wholeSeconds(ms: number): number {
  return Math.max(1, Math.ceil(ms / 1000));
}

/** Returns when the instance is started again. A task that has been done once never is. */
export function restartsWhen({ restart, finishes }: Unit): RestartPolicy['when'] {
  if (restart === null) return finishes ? 'no' : 'always';
  return finishes && restart.when === 'always' ? 'on-failure' : restart.when;
}

/** Says in a file who wrote it. own-files.ts adds which file it was written to. */
export function signature(format: string, app: string): string {
  return `Written by clusterctl export ${format} for ${app}: the next export replaces it.`;
}
