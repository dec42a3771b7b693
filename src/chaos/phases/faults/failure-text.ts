/** Names the failures under faults on processes and links, and says what to change. Pure. */
import { listed } from '../../../base/text/english.ts';
import { faultKinds } from '../../../faults/table.ts';
import { declaredClusters, groupOf, isRaft, selectorsOf } from '../../../supervisor/participant.ts';
import { noValue } from '../../history/workloads/describe.ts';
import type { CheckCode } from '../../result/result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Failure, FailureText } from '../../search/phase.ts';
import { calledBy, groupsOf, peersIn } from '../../topology.ts';
import { samples } from './choices.ts';
import { shortLimits, shortLimitText } from './etcd-caveats.ts';
import { injectedIn, neededIn } from './injected.ts';
import { type ElectionSequence, faultsIn, type Move, sequencesIn, type Trial } from './move.ts';
import { replicationHint } from './replication.ts';
import { isPermanent, takesBackData, trialSentence } from './trial.ts';

type Failed = Failure<Move>;

/** The cause of these failures precedes their time span. Other failures are complete only at the end of the span. */
const outageCodes: readonly (CheckCode | null)[] = [
  'no-failover',
  'no-progress',
  'no-leader',
  'write-gap',
  'outage',
  'too-slow',
];

export function failureText(failed: Failed, scenario: Scenario): FailureText {
  const { symptom } = failed;
  const trial = injectedIn(failed);
  const [sequence] = sequencesIn(trial);
  if (sequence !== undefined) return sequenceText(failed, sequence, trial, scenario);
  return {
    name: symptom.subject,
    title: `${symptom.says} ${trialSentence(neededIn(failed))}${takesBackData(trial) ? ' (this takes back data on purpose)' : ''}`,
    hint:
      disasterHint(trial) ??
      lostWritesHint(trial, failed, scenario) ??
      leaseHint(failed, scenario) ??
      scratchHint(failed) ??
      silenceHint(failed) ??
      needsHint(failed, scenario) ??
      slownessHint(failed, scenario) ??
      (designHints(trial, failed, scenario).join('; ') || undefined),
    takesBackData: takesBackData(trial),
  };
}

function sequenceText(failed: Failed, { file }: ElectionSequence, trial: Trial, scenario: Scenario): FailureText {
  const { symptom } = failed;
  const rule = file.scenario.steps.flatMap(({ says }) => says ?? []).join(' ');
  return {
    name: file.scenario.name,
    title: `${symptom.says} ${trialSentence(trial)}`,
    hint: [
      `the sequence aims at this rule, but also finds other bugs: ${rule.replace(/\.$/, '')}`,
      ...designHints(trial, failed, scenario),
    ].join('; '),
    takesBackData: false,
  };
}

/** Returns the settings for a cluster that behaves so on purpose. */
function designHints(trial: Trial, failed: Failed, scenario: Scenario): readonly string[] {
  return [consistencyHint(failed), twoLeadersHint(failed, scenario), persistenceHint(trial, failed)].flatMap(
    (hint) => hint ?? [],
  );
}

function twoLeadersHint({ symptom, ran }: Failed, { expect }: Scenario): string | undefined {
  const isDeclared = declaredClusters(ran.result.topology?.participants ?? []).length > 0;
  if (symptom.code !== 'two-leaders' || symptom.kind === 'election' || !isDeclared || expect.oneLeader === 'always')
    return undefined;
  return 'if your Raft allows two leaders in one term by design, as openraft does by default, turn this check off: expect: { oneLeader: false }';
}

/** Operators know that ordinary clients fail after a restore, and after a rotation of certificates. */
function disasterHint(trial: Trial): string | undefined {
  const verbs: readonly string[] = [samples.restore, samples.rotation];
  const verb = faultsIn(trial)
    .map(({ choice }) => choice.verb)
    .find((one) => verbs.includes(one));
  return (
    verb &&
    `most clients of etcd fail this, and the usual remedy is to restart the application afterwards. If that is your procedure, leave the fault out: explore: { except: [${verb}] }`
  );
}

function lostWritesHint(trial: Trial, { symptom }: Failed, scenario: Scenario): string | undefined {
  const isLoss = symptom.kind === 'history' && symptom.severity === 'wrong-data' && symptom.stillHolds === undefined;
  return isLoss && faultsIn(trial).some(({ afterCut }) => afterCut) ? replicationHint(scenario) : undefined;
}

function consistencyHint({ symptom: { stillHolds } }: Failed): string | undefined {
  return stillHolds && `if the store serves stale reads on purpose, say so: expect: { consistency: ${stillHolds} }`;
}

function persistenceHint(trial: Trial, failed: Failed): string | undefined {
  const { symptom, ran } = failed;
  const { topology, forgetfulMembers = [] } = ran.result;
  if (topology === undefined || !followsRestart(failed)) return undefined;
  const cluster = trial
    .flatMap((move) =>
      move.type === 'fault' ? (move.choice.restarts ?? []) : move.restartsMembers ? move.cluster : [],
    )
    .find((name) => declaredClusters(topology.participants).includes(name));
  if (cluster === undefined) return undefined;
  const remedy = `This may be the bug. If the members of ${cluster} keep nothing across restarts by design, set clusters.${cluster}.persistent to false in clusterctl.yaml`;
  if (forgetfulMembers.length > 0)
    return `${listed(forgetfulMembers, 'and')} came back from a restart with a lower term. ${remedy}`;
  // Without terms, only the data shows that a member has forgotten its state.
  const isEmpty = symptom.stillHolds === undefined && symptom.witness?.some(({ answer }) => answer === noValue);
  return isEmpty && !isRaft(peersIn(topology, cluster)) ? `a key was empty after a restart. ${remedy}` : undefined;
}

/** Whether a fault had started a process again when the check failed, or when the run failed to recover. */
function followsRestart({ symptom: { code, when }, ran: { result, symptoms } }: Failed): boolean {
  const lasts = symptoms.some((symptom) => symptom.code === 'not-recovered');
  const failedMs =
    when === undefined || lasts ? Number.POSITIVE_INFINITY : outageCodes.includes(code) ? when.fromMs : when.toMs;
  return (result.faults ?? []).some(({ type, fromMs, toMs }) => {
    const kind = faultKinds.find((one) => one.type === type);
    return kind?.ends !== undefined && (kind.lasts ? toMs : fromMs) <= failedMs;
  });
}

/** A lease outlives a holder that is gone or cut off, and a restart of all members renews it. */
function leaseHint(failed: Failed, scenario: Scenario): string | undefined {
  const { symptom, ran } = failed;
  const { topology, probes } = ran.result;
  if (topology === undefined || symptom.type !== 'outage') return undefined;
  const endMs = probes?.find(({ name }) => name === symptom.subject)?.bad.at(-1)?.toMs ?? 0;
  const downMs = endMs - (symptom.when?.fromMs ?? endMs);
  const limit = shortLimits(scenario, topology).find(({ probe, group, limitMs, ttlMs }) => {
    const hitsHolder = faultsIn(neededIn(failed)).some(
      ({ choice }) => choice.aim.names.includes(group) || choice.sample === samples.killAll,
    );
    return probe === symptom.subject && hitsHolder && downMs <= ttlMs + limitMs;
  });
  return limit && shortLimitText(limit);
}

/** The search chooses its key by the ranges of earlier runs, and a process may open a wider range later. */
function scratchHint({ trial, ran }: Failed): string | undefined {
  const covered = ran.result.topology?.etcdUses?.flatMap(({ coveredKeys }) => coveredKeys) ?? [];
  const key = covered.find((one) =>
    faultsIn(trial).some(({ before, meanwhile }) => (before ?? meanwhile)?.key === one),
  );
  return (
    key &&
    `the search's own key ${key} has reached the application. If that is the cause, this is not a bug: let the ready check wait until all watches are open`
  );
}

/** A silent connection causes no error that a finding could quote. */
function silenceHint({ trial, symptom }: Failed): string | undefined {
  if (symptom.type !== 'outage' || !faultsIn(trial).some(isPermanent)) return undefined;
  return 'the old connections stay silent, and only new ones work: give each call a timeout in the client, and close the connection when it expires';
}

/** A limit on `latency` withdraws the excuse for a slow dependency, which the user may not have intended. */
function slownessHint({ trial, symptom }: Failed, { probes }: Scenario): string | undefined {
  const [fault, another] = faultsIn(trial);
  const probe = probes.find(({ name }) => name === symptom.subject);
  if (probe?.type !== 'polled' || probe.limits.latency === null || probe.needs !== undefined) return undefined;
  if (fault?.choice.harm !== 'slows' || another !== undefined || symptom.code !== 'outage') return undefined;
  const { verb, aim } = fault.choice;
  return `latency requires good responses while ${aim.group} is slow. If a timely error is enough, add "${verb} ${aim.group}" to explore.except: cuts still test the timeout`;
}

/** A probe may depend on a process that the probe's own process never calls, such as the only worker behind a queue. */
function needsHint({ trial, symptom, ran: { result } }: Failed, { probes }: Scenario): string | undefined {
  const { topology } = result;
  const probe = probes.find(({ name }) => name === symptom.subject);
  if (topology === undefined || probe?.type !== 'polled' || symptom.type !== 'outage') return undefined;
  const probed = result.probes?.find(({ name }) => name === probe.name)?.processes ?? [];
  if (probed.length === 0 || symptom.code === 'not-recovered') return undefined;
  const reached = new Set(topology.participants.filter(({ name }) => probed.includes(name)));
  for (const { name } of reached) for (const server of calledBy(topology, name)) reached.add(server);
  const needs = probe.needs ?? groupsOf([...reached]);
  const missing = groupsOf(
    topology.participants.filter(
      (participant) =>
        !reached.has(participant) &&
        !selectorsOf(participant).some((name) => needs.includes(name)) &&
        peersIn(topology, groupOf(participant)).length === 1 &&
        faultsIn(trial).some(({ choice }) => choice.aim.names.includes(participant.name)),
    ),
  );
  if (missing.length === 0) return undefined;
  return `if ${probe.name} cannot work without ${missing.join(' and ')}, this is not a bug: set needs: [${[...needs, ...missing].join(', ')}] on the probe`;
}
