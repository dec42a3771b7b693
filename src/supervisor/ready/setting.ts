/** The setting `ready`, and the check that it means for one instance. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand, referencedVariables } from '../../base/shell/expand.ts';
import { shownUrl } from '../../base/text/shown-url.ts';
import {
  type Check,
  defaultExecTiming,
  defaultTiming,
  type EventCheck,
  isEventCheck,
  type ReadyCheck,
  type Timing,
  targetOf,
} from './check.ts';

/** `$PORT` and `$PORT_NAME` stand for ports of the instance. A URL may be a path, which is requested at its PORT. */
export type ReadySetting = EventCheck | (Check<string> & Partial<Timing>);

export const portMax = 65_535;
/** Where a process without the setting `host` listens. */
export const defaultHost = '127.0.0.1';

/** Fills in the ports of an instance. `env` has the named ports. Fails if a port is missing or invalid. */
export function resolveReady(
  setting: ReadySetting,
  port: number | null,
  env: EnvironmentVariables = {},
  host: string | null = null,
): Result<ReadyCheck, string> {
  if (isEventCheck(setting)) return ok(setting);
  // The shell expands the variables of a command.
  if (setting.type === 'exec') return ok({ ...defaultExecTiming, ...setting });
  const isPath = targetOf(setting).startsWith('/');
  const written = `${isPath ? `http://${host ?? defaultHost}:$PORT` : ''}${targetOf(setting)}`;
  const ports: EnvironmentVariables = { ...env, PORT: port?.toString() };
  const missing = referencedVariables(written).find((name) => isPortVariable(name) && ports[name] === undefined);
  if (missing === 'PORT') return err('ready: PORT is not set: write a port number, or set port for this process');
  if (missing !== undefined) return err(`ready: $${missing} has no value: add its name to ports`);
  const target = expand(written, (name) => (isPortVariable(name) ? ports[name] : undefined));
  if (setting.type === 'port') {
    const number = Number(target);
    if (!(number >= 1 && number <= portMax)) return err(`ready: the PORT is ${target}, expected 1 to ${portMax}`);
    return ok({ ...defaultTiming, ...setting, port: number, ...(host !== null && { host }) });
  }
  if (!URL.canParse(target)) return err(`ready: ${shownUrl(target)} is not a valid URL`);
  // `localhost` may be ::1 alone. That address comes second, because another program may have the same port there.
  const other = isPath && host === null && { otherUrl: target.replace(defaultHost, '[::1]') };
  return ok({ ...defaultTiming, ...setting, url: target, ...other });
}

function isPortVariable(name: string): boolean {
  return name === 'PORT' || name.startsWith('PORT_');
}
