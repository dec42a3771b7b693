/** Reads --log-rotation-config-json, whose keys are those of Go's package lumberjack. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';

export interface RotationConfig {
  /** A file is put aside before it would grow beyond this. */
  readonly bytesMax: number;
  /** Older files are deleted. 0 keeps them. */
  readonly ageDaysMax: number;
  /** Only so many of the newest files are kept. 0 keeps all. */
  readonly backupsMax: number;
  /** Whether the names of old files have the local time, instead of UTC. */
  readonly isLocalTime: boolean;
  readonly isCompressed: boolean;
}

const defaults = { maxsize: 0, maxage: 0, maxbackups: 0, localtime: false, compress: false };
const defaultMegabytes = 100;

/** As in Go, keys may be in any case, and unknown ones do not count. Errors begin with etcd's words. */
export function parseRotation(json: string): Result<RotationConfig, string> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json) ?? {};
  } catch (error) {
    return err(`improperly formatted log rotation config: ${messageOf(error)}`);
  }
  if (typeof parsed !== 'object' || Array.isArray(parsed))
    return err('invalid log rotation config: it must be an object');
  const given = new Map(
    Object.entries(parsed ?? {}).map(([key, value]): [string, unknown] => [key.toLowerCase(), value]),
  );
  const values = { ...defaults };
  for (const [key, initial] of Object.entries(defaults)) {
    const value = given.get(key) ?? initial;
    const isSwitch = typeof initial === 'boolean';
    if (isSwitch ? typeof value !== 'boolean' : !(Number.isInteger(value) && Number(value) >= 0))
      return err(
        `invalid log rotation config: ${key} must be ${isSwitch ? 'true or false' : 'a whole number from 0 on'}`,
      );
    Object.assign(values, { [key]: value });
  }
  return ok({
    bytesMax: (values.maxsize || defaultMegabytes) * 1024 * 1024,
    ageDaysMax: values.maxage,
    backupsMax: values.maxbackups,
    isLocalTime: values.localtime,
    isCompressed: values.compress,
  });
}
