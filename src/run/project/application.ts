/** The application that a program adds to a run: a process that is neither in the Procfile nor in `clusterctl.yaml`. */

import { ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { portIn } from '../../supervisor/config/ports.ts';
import type { Spec } from '../../supervisor/plan.ts';
import { defaultRestart } from '../../supervisor/process/restart-policy.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { type ReadySetting, resolveReady } from '../../supervisor/ready/setting.ts';
import { type Addressed, besideRunEnv, portVariables, withVariables } from '../addresses/variables.ts';
import type { Application } from '../options.ts';

/** The grace period before the application is killed. */
const graceMs = 5_000;
/** The timeout for one request of its ready check. */
const answerMs = 2_000;

/** Returns the spec of an application that follows the processes in `others`. Its PORT defaults to `freePort`. */
export function planApplication(
  { command, env, hasPort }: Application,
  others: readonly Spec[],
  freePort: number,
): Spec {
  const name = others.some((spec) => spec.name === 'app' || spec.entry === 'app') ? 'app-2' : 'app';
  const port = portIn(env) ?? (hasPort ? freePort : null);
  return {
    name,
    entry: name,
    instance: 1,
    command,
    colourIndex: others.length,
    port,
    env: port === null ? {} : { PORT: String(port) },
    cluster: null,
    clusterMembers: [],
  };
}

/** The processes beside the application. */
interface Others {
  /** With their real addresses, which its ready check uses. */
  readonly direct: readonly Addressed[];
  /** With the addresses at which the application reaches them. */
  readonly own: readonly Addressed[];
}

/** Prepares the application to start alongside `others`. Fails if its ready check is invalid. */
export function applicationProcess(
  application: Application,
  spec: Spec,
  others: Others,
  stateDir: string,
): Result<Omit<ProcessSpec, 'participant'>, string> {
  const { name, entry, command, port } = spec;
  const variablesFor = (specs: readonly Addressed[]) => ({
    ...besideRunEnv(specs, stateDir),
    CLUSTERCTL_STATE_DIR: stateDir,
    ...portVariables([spec]),
    ...spec.env,
  });
  const variables = variablesFor(others.own);
  const own = Object.entries(application.env).map(([key, value]) => [key, withVariables(value, variables)]);
  const readyEnv = variablesFor(others.direct);
  const ready = resolveReady(expandReady(application.ready ?? { type: 'started' }, readyEnv), port);
  if (!ready.ok) return ready;
  return ok({
    name,
    entry,
    command,
    port,
    cwd: application.cwd,
    ...(application.shareData && { shareData: true }),
    env: { ...process.env, ...variables, ...Object.fromEntries(own) },
    ready: ready.value,
    readyEnv,
    graceMs,
    greeting: [`Starting ${name}`],
    endpoint: null,
    adminSocket: null,
    generated: null,
    dependsOn: [],
    restart: defaultRestart,
    tty: false,
    stopSignal: null,
  });
}

function expandReady(ready: ReadySetting, variables: EnvironmentVariables): ReadySetting {
  if (ready.type === 'port') return { ...ready, port: withVariables(ready.port, variables) };
  return ready.type === 'http' ? { timeoutMs: answerMs, ...ready, url: withVariables(ready.url, variables) } : ready;
}
