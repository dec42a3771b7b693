/** Compares what the real and the bundled etcdctl print on real and on bundled members. All four combinations must print the same. */
import { isDeepStrictEqual } from 'node:util';
import { etcdctl } from '../../../src/cli/etcd-tools/etcdctl/commands.ts';
import type { Nobody } from '../machine/nobody.ts';
import { bundledEtcd } from '../member/member.ts';
import { helpLayout, withoutChance, withoutLog } from './ctl-output.ts';
import { debianEtcdctl, type Run, realProgram, run } from './real-etcd.ts';
import { runTool } from './tool-host.ts';

export interface Step {
  /** The words of the command line, with a blank between them. `LEASE` stands for the lease that was granted last. */
  readonly line: string;
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Asks all members (the default), some of them, an address where nobody listens, or that after the members. */
  readonly asks?: 'members' | 'nobody' | 'both' | readonly number[];
}

export type Etcdctl = (words: readonly string[], env: Readonly<Record<string, string>>, input: string) => Promise<Run>;

export const ctlFormats = ['simple', 'json', 'fields', 'table', 'protobuf', 'yaml'];

export function inAllFormats(line: string): string[] {
  return ctlFormats.map((format) => `${line} -w ${format}`);
}

/** Empty if they are not here. */
export const realEtcd = realProgram('etcd') ?? '';
export const realEtcdctl = realProgram('etcdctl') ?? '';

const runReal: Etcdctl = async (words, env, input) => {
  const { stderr, ...ended } = await run(realEtcdctl, words, env, { input });
  // It asks for passwords with stty, which misses a terminal here.
  return { ...ended, stderr: stderr.replace(/^stty: .*\n/gm, '') };
};
const runBundled: Etcdctl = async (words, env, input) => {
  const { bytes, ...ended } = await runTool(etcdctl, words, { env, input });
  return { ...ended, stdout: bytes.toString() };
};

const old = debianEtcdctl();
const runOld: Etcdctl = async (words, env, input) => {
  const { stderr, ...ended } = await run(old ?? '', words, { ...env, ETCDCTL_API: '3' }, { input });
  return { ...ended, stderr: stderr.replace(/^[\d-]+ [\d:.]+ /gm, '') };
};

/**
 * Runs the steps with every etcdctl on both kinds of members. `printed` gets an etcdctl and the program of the members, and resolves to what
 * each step has printed. Returns what differs from real etcdctl on real etcd. That of Debian is old and prints other things, but the same on
 * both.
 */
export async function compare(
  steps: readonly (string | Step)[],
  printed: (etcdctl: Etcdctl, binary: string) => Promise<readonly Run[]>,
): Promise<readonly unknown[]> {
  const differences: unknown[] = [];
  const expect = async (expected: readonly Run[], who: string, etcdctl: Etcdctl, binary: string): Promise<void> => {
    const seen = await printed(etcdctl, binary);
    for (const [i, step] of steps.entries()) {
      if (!isDeepStrictEqual(seen[i], expected[i]))
        differences.push({ who, step, expected: expected[i], seen: seen[i] });
    }
  };
  const onReal = await printed(runReal, realEtcd);
  await expect(onReal, 'bundled etcdctl, real etcd', runBundled, realEtcd);
  await expect(onReal, 'real etcdctl, bundled etcd', runReal, bundledEtcd);
  await expect(onReal, 'bundled etcdctl, bundled etcd', runBundled, bundledEtcd);
  if (old !== null) await expect(await printed(runOld, realEtcd), 'etcdctl 3.4, bundled etcd', runOld, bundledEtcd);
  return differences;
}

/** Resolves to what each step prints about the members, without what is chance. `mask` can take out more. */
export async function outputs(
  steps: readonly (string | Step)[],
  etcdctl: Etcdctl,
  members: readonly string[],
  nobody: Nobody,
  mask: (text: string) => string = (text) => text,
): Promise<readonly Run[]> {
  const all: Run[] = [];
  let lease = 'beef';
  for (const step of steps) {
    const { line, input = '', env = {}, asks = 'members' }: Step = typeof step === 'string' ? { line: step } : step;
    const words = line.split(' ').map((word) => word.replace('LEASE', lease));
    const endpoints = endpointsOf(asks, members, nobody);
    const { code, stdout, stderr } = await etcdctl(words, { ETCDCTL_ENDPOINTS: endpoints, ...env }, input);
    lease = grantedLease(stdout) ?? lease;
    const masked = (text: string) =>
      mask(withoutChance(helpLayout(text)))
        .replaceAll(lease, 'LEASE')
        .replaceAll(String(BigInt(`0x${lease}`)), 'LEASE');
    all.push({ code, stdout: masked(stdout), stderr: masked(withoutLog(stderr)) });
  }
  return all;
}

function endpointsOf(asks: NonNullable<Step['asks']>, members: readonly string[], nobody: Nobody): string {
  if (asks === 'members') return members.join(',');
  if (asks === 'nobody') return nobody.url;
  if (asks === 'both') return `${members},${nobody.url}`;
  return asks.map((index) => members[index]).join(',');
}

/** Returns the id of a lease in hexadecimal if the output is about one that was granted. */
function grantedLease(stdout: string): string | undefined {
  const decimal = /"ID":(\d+),"TTL":\d+,"Error"/.exec(stdout)?.[1];
  return decimal === undefined
    ? /^lease (\S+) granted with TTL\(\d+s\)\n/.exec(stdout)?.[1]
    : BigInt(decimal).toString(16);
}
