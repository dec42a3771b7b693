/** The feature gates of etcd 3.6.5: their names, stages and defaults, and the syntax "Name=true,Other=false". */
import { parseGoBool } from '../../base/go/number.ts';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';

type Stage = 'ALPHA' | 'BETA';

/** The known gates. AllAlpha and AllBeta switch all gates of their stage except those that the user sets by name. */
const featureGates = {
  AllAlpha: { initially: false, stage: 'ALPHA' },
  AllBeta: { initially: false, stage: 'BETA' },
  CompactHashCheck: { initially: false, stage: 'ALPHA' },
  InitialCorruptCheck: { initially: false, stage: 'ALPHA' },
  LeaseCheckpoint: { initially: false, stage: 'ALPHA' },
  LeaseCheckpointPersist: { initially: false, stage: 'ALPHA' },
  SetMemberLocalAddr: { initially: false, stage: 'ALPHA' },
  StopGRPCServiceOnDefrag: { initially: false, stage: 'ALPHA' },
  TxnModeWriteWithSharedBuffer: { initially: true, stage: 'BETA' },
} as const satisfies Readonly<Record<string, { readonly initially: boolean; readonly stage: Stage }>>;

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
export function gateStates(gates: SetGates): readonly { name: string; stage: string; enabled: boolean }[] {
  return Object.entries(featureGates).map(([name, { initially, stage }]) => {
    return { name, stage, enabled: (isGate(name) ? gates.get(name) : undefined) ?? initially };
  });
}

/** Parses `text` and adds its gates to `before`. The error is etcd's text. */
export function parseGates(text: string, before: SetGates): Result<SetGates, string> {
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
    if (!isGate(name)) return err(`unrecognized feature gate: ${name}`);
    named.set(name, on.value);
  }
  return ok(setGates(before, named));
}

/** Returns `before` with the gates of `named` on top. AllAlpha and AllBeta do not change gates that were set by name. */
export function setGates(before: SetGates, named: SetGates): SetGates {
  const gates = new Map([...before, ...named]);
  for (const [all, stage] of [['AllAlpha', 'ALPHA'] as const, ['AllBeta', 'BETA'] as const]) {
    const on = named.get(all);
    if (on === undefined) continue;
    for (const [name, spec] of Object.entries(featureGates)) {
      if (spec.stage === stage && isGate(name) && !gates.has(name)) gates.set(name, on);
    }
  }
  return gates;
}

function isGate(name: string): name is FeatureGate {
  return Object.hasOwn(featureGates, name);
}
