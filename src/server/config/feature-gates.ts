/** The feature gates of etcd: their names, stages and defaults, and the syntax "Name=true,Other=false". */

import { parseGoBool } from '../../base/go/number.ts';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Release } from '../../etcd/releases.ts';

type Stage = 'ALPHA' | 'BETA';

/** The known gates. AllAlpha and AllBeta switch all gates of their stage except those that the user sets by name. New ones are not in every release. */
const featureGates = {
  AllAlpha: { initially: false, stage: 'ALPHA' },
  AllBeta: { initially: false, stage: 'BETA' },
  CompactHashCheck: { initially: false, stage: 'ALPHA' },
  FastLeaseKeepAlive: { initially: true, stage: 'BETA', isNew: true },
  InitialCorruptCheck: { initially: false, stage: 'ALPHA' },
  LeaseCheckpoint: { initially: false, stage: 'ALPHA' },
  LeaseCheckpointPersist: { initially: false, stage: 'ALPHA' },
  PriorityRequest: { initially: false, stage: 'ALPHA', isNew: true },
  SetMemberLocalAddr: { initially: false, stage: 'ALPHA' },
  StopGRPCServiceOnDefrag: { initially: false, stage: 'ALPHA' },
  TxnModeWriteWithSharedBuffer: { initially: true, stage: 'BETA' },
} as const satisfies Readonly<
  Record<string, { readonly initially: boolean; readonly stage: Stage; readonly isNew?: true }>
>;

export type FeatureGate = keyof typeof featureGates;

/** The gates that the user set, by name or through AllAlpha or AllBeta. All others have their initial state. */
export type SetGates = ReadonlyMap<FeatureGate, boolean>;

export function gateEnabled(gates: SetGates, gate: FeatureGate): boolean {
  return gates.get(gate) ?? featureGates[gate].initially;
}

/** Returns the gates that were set as sorted "Name=true" pairs, as etcd prints them in its first log line. */
export function gatesText(gates: SetGates): string {
  return [...gates]
    .map(([gate, on]) => `${gate}=${on}`)
    .sort()
    .join(',');
}

/** Returns the state of every gate, for metrics. */
export function gateStates(
  gates: SetGates,
  release: Release,
): readonly { name: string; stage: string; enabled: boolean }[] {
  return gatesOf(release).map((name) => ({ name, stage: featureGates[name].stage, enabled: gateEnabled(gates, name) }));
}

/** Parses `text` and adds its gates to `before`. The error is etcd's text. */
export function parseGates(text: string, before: SetGates, release: Release): Result<SetGates, string> {
  const named = new Map<FeatureGate, boolean>();
  for (const pair of text.split(',')) {
    if (pair === '') continue;
    const equals = pair.indexOf('=');
    const name = (equals < 0 ? pair : pair.slice(0, equals)).trim();
    if (equals < 0) return err(`missing bool value for ${name}`);
    const value = pair.slice(equals + 1).trim();
    const on = parseGoBool(value);
    if (!on.ok) {
      const reason = `strconv.ParseBool: parsing ${goQuote(value)}: invalid syntax`;
      return err(`invalid value of ${name}=${value}, err: ${reason}`);
    }
    const gate = gatesOf(release).find((one) => one === name);
    if (gate === undefined) return err(`unrecognized feature gate: ${name}`);
    named.set(gate, on.value);
  }
  return ok(setGates(before, named, release));
}

/** Returns `before` with the gates of `named` on top. AllAlpha and AllBeta do not change gates that were set by name. */
function setGates(before: SetGates, named: SetGates, release: Release): SetGates {
  const gates = new Map([...before, ...named]);
  for (const [all, stage] of [['AllAlpha', 'ALPHA'] as const, ['AllBeta', 'BETA'] as const]) {
    const on = named.get(all);
    if (on === undefined) continue;
    for (const name of gatesOf(release))
      if (featureGates[name].stage === stage && !gates.has(name)) gates.set(name, on);
  }
  return gates;
}

function gatesOf({ hasNewGates }: Release): readonly FeatureGate[] {
  const all = Object.keys(featureGates) as FeatureGate[]; // Object.keys returns plain strings
  return all.filter((name) => hasNewGates || !('isNew' in featureGates[name]));
}
