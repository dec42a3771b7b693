/** The environment variables that tell programs beside a run about it. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand, referencedVariables } from '../../base/shell/expand.ts';
import { releaseVariable } from '../../etcd/releases.ts';
import { variablePart } from '../../supervisor/config/ports.ts';
import { endpointsValue, endpointsVariable } from '../../supervisor/etcd/endpoint.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { clientEnv, keptCertificates } from '../state/certificates.ts';

type Variables = Readonly<Record<string, string>>;

/** What the variables are made of. A member that runs elsewhere has only the required fields. */
export type Addressed = Pick<ProcessSpec, 'name' | 'entry' | 'endpoint'> &
  Partial<Pick<ProcessSpec, 'port' | 'ports' | 'adminSocket' | 'env'>>;

/** Holds the state folder of the run that a program belongs to. Commands mean that run unless flags name another. */
export const runVariable = 'CLUSTERCTL_RUN';

const isRunVariable = (name: string) => /^(?:PORT$|CLUSTERCTL_.)/.test(name);

/** Returns CLUSTERCTL_ENDPOINTS, the ports of the processes, and the folder by which commands find the run. */
export function runVariables(processes: readonly SupervisedProcess[], stateDir: string): Variables {
  return variablesOf(
    processes.map(({ spec }) => spec),
    stateDir,
  );
}

/** Returns the same variables, and those that name the certificates for clients if the run has any. */
export function besideRunEnv(specs: readonly Addressed[], stateDir: string): Variables {
  return { ...variablesOf(specs, stateDir), ...certificateVariables(stateDir) };
}

/** Returns the variables that name the certificates for clients. There are none without TLS. */
export function certificateVariables(stateDir: string): Variables {
  const certificates = keptCertificates(stateDir);
  return certificates === null ? {} : clientEnv(certificates.client);
}

function variablesOf(specs: readonly Addressed[], stateDir: string): Variables {
  const urls = specs.flatMap(({ endpoint }) => endpoint?.url ?? []);
  const release = specs.find(({ adminSocket }) => adminSocket != null)?.env?.[releaseVariable];
  return {
    [runVariable]: stateDir,
    // The bundled tools are then those of the members.
    ...(release !== undefined && { [releaseVariable]: release }),
    ...(urls.length > 0 && { [endpointsVariable]: endpointsValue(urls) }),
    ...portVariables(specs),
  };
}

/** Returns CLUSTERCTL_PORT_WEB for `web` or its first instance, CLUSTERCTL_PORT_WEB_ADMIN for its port `admin`, etc. */
export function portVariables(specs: readonly Pick<Addressed, 'name' | 'entry' | 'port' | 'ports'>[]): Variables {
  const variables: Record<string, string> = {};
  const add = (names: readonly string[], port: number) => {
    for (const name of names) variables[`CLUSTERCTL_PORT_${variablePart(name)}`] ??= String(port);
  };
  for (const { name, entry, port = null } of specs) if (port !== null) add([name, entry], port);
  for (const { name, entry, ports = {} } of specs)
    for (const [key, port] of Object.entries(ports)) add([`${name}_${key}`, `${entry}_${key}`], port);
  return variables;
}

/** Returns the names of the variables for the main port of a process. */
export function portVariablesOf({ name, entry }: Pick<Addressed, 'name' | 'entry'>): readonly string[] {
  return Object.keys(portVariables([{ name, entry, port: 0 }]));
}

/** Returns the variables in `ports` that the user has not set for a process. Inherited values do not count. */
export function unlessSet(ports: Variables, env: EnvironmentVariables): Variables {
  return Object.fromEntries(
    Object.entries(ports).filter(([name]) => env[name] === undefined || env[name] === process.env[name]),
  );
}

/** Returns the names of the variables that `withVariables` looks for in a text. */
export function variablesIn(text: string): readonly string[] {
  return referencedVariables(text).filter(isRunVariable);
}

/** Expands `$PORT` and `$CLUSTERCTL_…`. Unset and other variables are left as written. */
export function withVariables(text: string, variables: EnvironmentVariables): string {
  return expand(text, (name) => (isRunVariable(name) ? variables[name] : undefined));
}

/**
 * Changes the environment of this process. Undefined removes a variable. Returns a function that reverts the changes.
 */
export function setVariables(variables: EnvironmentVariables): () => void {
  const before = Object.fromEntries(Object.keys(variables).map((name) => [name, process.env[name]]));
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
  return () => void setVariables(before);
}
