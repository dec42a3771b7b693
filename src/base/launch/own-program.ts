/** Starts another of clusterctl's programs as `scripts/node.sh` does: with CLUSTERCTL_NODE_OPTIONS, and without the user's NODE_OPTIONS. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { EnvironmentVariables } from '../shell/environment-variables.ts';
import { closedDebuggerFlags } from './debugger.ts';
import { isNode, nodeMajorMin, savedOptionsVariable } from './node.ts';

/** Returns the environment for the program, whose launcher restores NODE_OPTIONS. */
export function withoutNodeOptions({ NODE_OPTIONS: options, ...env }: EnvironmentVariables): EnvironmentVariables {
  return options === undefined ? env : { ...env, [savedOptionsVariable]: options };
}

/** Returns `given`, and the other flags for the Node of a program with this environment. */
export function ownNodeFlags(env: EnvironmentVariables, given: readonly string[] = []): readonly string[] {
  const flags = [...given, ...(env['CLUSTERCTL_NODE_OPTIONS']?.match(/\S+/g) ?? [])];
  return [...flags, ...closedDebuggerFlags(flags), ...resolverFlags()];
}

/** Returns the command that runs a script of the build. It takes this Node if that is new enough, and else lets node.sh find one. */
export function nodeCommand(dist: string, script: string, env: EnvironmentVariables): readonly [string, ...string[]] {
  const file = join(dist, script);
  return isNode() && Number.parseInt(process.versions.node, 10) >= nodeMajorMin
    ? [process.execPath, ...ownNodeFlags(env), file]
    : ['/bin/sh', join(dist, 'node.sh'), `--caller=${process.execPath}`, ...resolverFlags(), file];
}

/** Yarn's Plug'n'Play loads its resolver through NODE_OPTIONS. Without it, the package for terminals is not found. */
function resolverFlags(): readonly string[] {
  return process.versions['pnp'] === undefined ? [] : ['--require', createRequire(__filename).resolve('pnpapi')];
}
