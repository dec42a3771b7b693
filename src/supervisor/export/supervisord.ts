/** supervisord: one file with a program for each instance and a group of all of them. Pure. */
import {
  type Application,
  type ExportFile,
  fileSafe,
  graceSeconds,
  logFolder,
  restartsWhen,
  signature,
  type Unit,
} from './application.ts';

export function supervisord(app: Application): readonly ExportFile[] {
  const programs = app.units.map((unit) => program(app, unit, depthOf(unit, app.units)));
  const group = ['', `[group:${app.name}]`, `programs=${app.units.map((unit) => programName(app, unit)).join(',')}`];
  const text = [`; ${signature('supervisord', app.name)}`, ...programs.flat(), ...group];
  return [{ name: `${app.name}.conf`, text: `${text.join('\n')}\n` }];
}

/** supervisord's default. Programs with a lower number start first. */
const defaultPriority = 999;
const autorestart = { no: 'false', 'on-failure': 'unexpected', always: 'true' } as const;

/** Returns how many others start before it, one after the other. There are no cycles: a config file with one is rejected. */
function depthOf(unit: Unit, units: readonly Unit[]): number {
  const before = units.filter((one) =>
    unit.dependsOn.some(({ entry, instance }) => entry === one.entry && instance === one.instance),
  );
  return before.length === 0 ? 0 : 1 + Math.max(...before.map((one) => depthOf(one, units)));
}

function program(app: Application, unit: Unit, depth: number): string[] {
  const all = Object.entries(unit.env);
  const plain = all.filter(([, value]) => isPlain(value));
  const others = all.filter(([, value]) => !isPlain(value)).map(([key, value]) => `${word(`${key}=${value}`)} `);
  const log = `${path(percent(logFolder(app)))}/${fileSafe(unit.entry)}-${unit.instance}`;
  const seconds = graceSeconds(unit);
  return [
    '',
    `[program:${programName(app, unit)}]`,
    `command=${others.length === 0 ? '' : `/usr/bin/env ${others.join('')}`}/bin/sh -c ${word(unit.command)}`,
    'autostart=true',
    `autorestart=${autorestart[restartsWhen(unit)]}`,
    ...(unit.restart === null ? [] : ['exitcodes=0', `startretries=${unit.restart.maxRestarts}`]),
    // supervisord starts again whatever ends within `startsecs`, even if `autorestart` is false.
    ...(unit.finishes || restartsWhen(unit) === 'no' ? ['startsecs=0'] : []),
    ...(depth === 0 ? [] : [`priority=${defaultPriority + depth}`]),
    `stopsignal=${unit.stopSignal.slice('SIG'.length)}`,
    `stopwaitsecs=${seconds}`,
    // The shell alone would end at once, and leave its children behind.
    'stopasgroup=true',
    'killasgroup=true',
    `stdout_logfile=${log}.log`,
    `stderr_logfile=${log}.error.log`,
    ...(app.user === null ? [] : [`user=${app.user}`]),
    `directory=${path(unit.cwd)}`,
    ...(plain.length === 0
      ? []
      : [`environment=${plain.map(([key, value]) => `${key}="${percent(value)}"`).join(',')}`]),
  ];
}

function programName(app: Application, unit: Unit): string {
  return `${app.name}-${fileSafe(unit.entry)}-${unit.instance}`;
}

/** Whether the value can go into the list `environment`. That has no escapes, strips every quote from both ends, and ends at a comment. */
function isPlain(value: string): boolean {
  return !/["\\]|^'|'$|\s[;#]/.test(value);
}

/**
 * Quotes one word of `command`, which Python's shlex splits. Inside double quotes only `\` and `"` need an escape. A `;` or `#` after a
 * blank would begin a comment, for which there is no escape, so the quotes are closed and opened again between the two.
 */
function word(text: string): string {
  const escaped = text.replace(/[\\"]/g, '\\$&').replace(/(\s)(?=[;#])/g, '$1""');
  return `"${percent(escaped)}"`;
}

/**
 * Escapes a path, which cannot be quoted. A `;` or `#` after a blank would begin a comment, so there is a `%` expression between the two
 * that Python expands to nothing. supervisord expands everything in here once, and the paths of logs a second time.
 */
function path(text: string): string {
  return percent(text).replace(/(\s)(?=[;#])/g, '$1%(program_name).0s');
}

function percent(text: string): string {
  return text.replaceAll('%', '%%');
}
