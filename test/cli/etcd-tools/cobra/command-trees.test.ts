/** The commands and flags of the bundled tools are those that etcdctl 3.6.5 and etcdutl 3.6.5 list in their help. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { commandOf, nameOf, ownFlags, type Path, usageLine } from '../../../../src/base/cobra/command.ts';
import type { Flag, FlagTable } from '../../../../src/base/cobra/flags.ts';
import type { Action } from '../../../../src/cli/etcd-tools/cobra/program.ts';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { etcdutl } from '../../../../src/cli/etcd-tools/etcdutl/commands.ts';
import { defaultRelease } from '../../../../src/etcd/releases.ts';

interface Tree {
  readonly global: readonly string[];
  readonly commands: readonly { readonly cmd: string; readonly usage: string; readonly flags: readonly string[] }[];
}
const recorded: Readonly<Record<'etcdctl' | 'etcdutl', Tree>> = JSON.parse(
  readFileSync(new URL('../../../testdata/etcd/ctl-trees.json', import.meta.url), 'utf8'),
);

function pathsBelow(path: Path<Action>): readonly Path<Action>[] {
  return commandOf(path).commands.flatMap((command) => {
    const below: Path<Action> = [...path, command];
    return [below, ...pathsBelow(below)];
  });
}

function shown(flags: FlagTable, initial: (flag: Flag<unknown>) => string): readonly string[] {
  return Object.entries(flags)
    .map(([name, flag]) => `--${name}${flag.letter === '' ? '' : `/-${flag.letter}`}${initial(flag)}`)
    .sort();
}

describe.each([
  [
    'etcdctl',
    etcdctl,
    recorded.etcdctl,
    ({ type, initial, show }: Flag<unknown>) =>
      `=${type === 'string' ? `"${initial}"` : show(initial).replace(/^\[|\]$/g, '')}`,
  ],
  [
    'etcdutl',
    etcdutl,
    recorded.etcdutl,
    ({ initial }: Flag<unknown>) => (['', 0, false].some((nothing) => nothing === initial) ? '' : `=${initial}`),
  ],
])('%s', (_name, program, tree, initial) => {
  const { root } = program(defaultRelease);
  const paths = pathsBelow([root]);

  it('has the same global flags', () => {
    expect(shown(root.sharedFlags, initial)).toEqual([...tree.global].sort());
  });

  it.each(tree.commands)('$cmd', ({ cmd, usage, flags }) => {
    const path = paths.find((one) => one.slice(1).map(nameOf).join(' ') === cmd) ?? [root];
    const isGroup = commandOf(path).action === null;
    expect({ usage: isGroup ? usage : usageLine(path), flags: shown(ownFlags(path), initial) }).toEqual({
      usage,
      flags: [...flags].sort(),
    });
  });
});
