/** Tells the etcds of a run not to wait for the disk. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';

/** Returns the same process, which makes no syncs if it is a generated member. Other etcds may keep data that somebody needs. */
export function withoutFsync(spec: ProcessSpec): Result<ProcessSpec, string> {
  if (spec.endpoint === null) return ok(spec);
  // etcd refuses to have both a flag and its variable.
  const [flag, value = 'true'] = /\s--?unsafe-no-fsync(?:=(\S*))?/.exec(spec.command) ?? [];
  if (flag !== undefined) return value === 'true' ? ok(spec) : err(`fsync: it is off, which contradicts${flag}`);
  if (spec.generated === null)
    return err('fsync: it can be turned off only for generated clusters: give this etcd --unsafe-no-fsync itself');
  return ok({ ...spec, env: { ...spec.env, ETCD_UNSAFE_NO_FSYNC: 'true' } });
}
