/** Says which features work, given what has become of the programs that they need. */
import { release } from 'node:os';
import type { Result } from '../../base/result.ts';
import type { Feature, Platform } from '../../base/system/platform.ts';
import { readProc } from '../../base/system/proc.ts';

/** A program with the output of its self-test, or why it cannot be used. */
type Tested = Result<{ readonly output: string }, string>;

const capSysPtrace = 1n << 19n;
const addCapability = 'add CAP_SYS_PTRACE (docker run --cap-add SYS_PTRACE)';

export const missedWithoutTap =
  'faults hit only connections to the addresses in CLUSTERCTL_ENDPOINTS, CLUSTERCTL_PORT_NAME and the variables of services, and miss those from command lines, files and gossip';

export function platformWith(features: readonly Feature[]): Platform {
  const { platform: os, arch, versions } = process;
  return { os, arch, kernel: release(), node: versions.node, root: process.geteuid?.() === 0, features };
}

export function linkFaults(tap: Tested): Feature {
  const name = 'link-faults';
  if (!tap.ok)
    return {
      name,
      state: 'limited',
      reason: `no tap (${tap.error}): ${missedWithoutTap}`,
      remedy: remedyFor(tap.error),
    };
  if (tap.value.output === 'borrows') return { name, state: 'available' };
  const reason = 'TCP faults work, but without pidfd_getfd a cut misses UDP sockets that are already open';
  return { name, state: 'limited', reason, remedy: addCapability };
}

export function droppedPackets(dropper: Result<unknown, string>): Feature {
  const name = 'dropped-packets';
  if (dropper.ok) return { name, state: 'available' };
  const reason = `no packet filter (${dropper.error}): a cut holds bytes, so connect() and keep-alives succeed`;
  return { name, state: 'unavailable', reason, remedy: remedyFor(dropper.error) };
}

export function diskFaults(tracer: Tested): Feature {
  const name = 'disk-faults';
  if (!tracer.ok) {
    const reason = `no tracer (${tracer.error}): disk faults work only on bundled members`;
    return { name, state: 'unavailable', reason, remedy: remedyFor(tracer.error) };
  }
  if (!isRestrictedRoot()) return { name, state: 'available' };
  const reason = 'they are refused for a process that changes its user, because root lacks CAP_SYS_PTRACE';
  return { name, state: 'limited', reason, remedy: `run clusterctl as that user, or ${addCapability}` };
}

export function terminals(opened: Result<unknown, string>): Feature {
  const name = 'terminals';
  if (opened.ok) return { name, state: 'available' };
  const remedy = 'install clusterctl with its optional dependencies, on macOS or on Linux with glibc and /dev/pts';
  return { name, state: 'unavailable', reason: opened.error, remedy };
}

function isRestrictedRoot(): boolean {
  const [, capabilities = '0'] = /^CapEff:\s+(\w+)/m.exec(readProc('self/status') ?? '') ?? [];
  return process.geteuid?.() === 0 && (BigInt(`0x${capabilities}`) & capSysPtrace) === 0n;
}

/** `error` is that of `openCProgram`. */
function remedyFor(error: string): string {
  const remedies = [
    [/needs Linux/, 'run clusterctl in a Linux container or virtual machine'],
    [/CLUSTERCTL_TAP/, 'unset CLUSTERCTL_TAP'],
    [/TMPDIR|clusterctl-tap-\w+(?![\w/])/, 'set TMPDIR to a writable folder that is not mounted noexec'],
    [/C compiler|error/, 'install the release package, which has compiled helpers, or cc and the kernel headers'],
    [/already intercepts/, 'run clusterctl outside the other run or sandbox; in WSL, set networkingMode=nat'],
    [/ptrace|process_vm|looking into/i, `${addCapability}, or set kernel.yama.ptrace_scope to 1 or 0`],
  ] as const;
  return (
    remedies.find(([pattern]) => pattern.test(error))?.[1] ?? 'use Linux 5.9 or newer, outside sandboxes such as gVisor'
  );
}
