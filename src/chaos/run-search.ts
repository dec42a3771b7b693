/** Runs `chaos explore` from its first run to the result: learns the application, chooses the phases, and starts the engine. */

import type { Complaint } from '../base/files/checked-yaml.ts';
import { asHint, qualifier, qualifiersOf, underPolicy } from '../base/notices/qualifier.ts';
import type { Redacted } from '../base/notices/redactor.ts';
import { err, ok, type Result } from '../base/result.ts';
import { isVolatile } from '../supervisor/participant.ts';
import { historyClock } from './clock.ts';
import { awaitedEtcdOf } from './etcd-uses.ts';
import { causesOf } from './evidence/causes.ts';
import { callKind } from './phases/calls/kind.ts';
import { databaseKind } from './phases/databases/kind.ts';
import { faultKind } from './phases/faults/kind.ts';
import { powerKind } from './phases/power/kind.ts';
import { raceKind } from './phases/races/kind.ts';
import { exceptionsOf } from './search/cause.ts';
import { Deadline } from './search/deadline.ts';
import { type EngineListener, SearchEngine } from './search/engine.ts';
import { trialPagesOf } from './search/items.ts';
import type { Ran } from './search/lab.ts';
import { awaitedCallers, breaksGuarantee, learn, protectData, runInTurn } from './search/learn.ts';
import type { Phase } from './search/phase.ts';
import { ProcessLab, unwrittenFlags } from './search/process-lab.ts';
import { beforeTrials } from './search/progress.ts';
import { gapsOf, reachBlockers, reachOf, sharedServers, unusedServices } from './search/reach.ts';
import { type Exploration, learnedText, noExtent, qualifierFields } from './search/result.ts';
import { SavedFindings } from './search/saved-findings.ts';
import type { PhaseKind, Search, SearchRequest } from './search/search.ts';
import { TrialSelection, triesOnlyCalls } from './search/selection.ts';
import { projectOf, type Subject } from './search/subject.ts';
import { noTotals } from './search/totals.ts';
import { removeScenario, writeFinding } from './search/write.ts';
import { testsOnlyRaft } from './tested-clusters.ts';
import { groupsOf } from './topology.ts';

/** Among equals, the first phase has the first job. */
const kinds: readonly PhaseKind[] = [databaseKind, raceKind, callKind, powerKind, faultKind];

const otherFaultsText = 'Faults that last for seconds, such as a stopped process or a slow or cut link, were not tried';

/** The error has the problems in the key `explore`, which only a first run reveals. */
export async function runSearch(request: SearchRequest): Promise<Result<Redacted<Exploration>, readonly Complaint[]>> {
  const { subject, listener, redactor } = request;
  const { scenario } = subject;
  const note = (text: string) => listener.note(text);
  const deadline = new Deadline(historyClock, request.forMs, request.interrupted);
  try {
    const lab = new ProcessLab(request, deadline);
    showProgress(request, deadline, () => beforeTrials('a run without faults'));
    const baseline = await learn(subject, lab);
    const topology = baseline?.result.topology;
    const isFinding =
      baseline !== null && request.forMs > 0 && !triesOnlyCalls(scenario) && breaksGuarantee(baseline, lab.subject);
    if (baseline === null || topology === undefined || (baseline.result.outcome !== 'passed' && !isFinding))
      return ok(redactor.redact(startOf(baseline, request, lab)));

    // An action's own command shows its calls only in the sweep.
    const isKnown = !triesOnlyCalls(scenario) || topology.calls.length + (topology.undeclared?.length ?? 0) > 0;
    for (const gap of isKnown ? gapsOf(topology, reachOf(scenario, topology)) : []) note(gap);
    const selection = new TrialSelection(scenario.explore, request.shard);
    const search = { request, lab, deadline, selection, baseline, topology, note };
    const isOtherwiseValid = (pattern: string) =>
      kinds.some((kind) => kind.ownsPattern?.(pattern, scenario)) ||
      topology.participants.some(({ name, isService }) => isService && name === pattern);
    const complaints = kinds.flatMap((kind) => [...(kind.complaints?.(search, isOtherwiseValid) ?? [])]);
    return complaints.length > 0 ? err(complaints) : ok(redactor.redact(await runEngine(search)));
  } finally {
    deadline.close();
  }
}

async function runEngine(search: Search): Promise<Exploration> {
  const { request, baseline } = search;
  const stopped = (summary: string): Exploration => ({
    ...startOf(baseline, request, search.lab),
    outcome: 'inconclusive',
    summary: [summary, ...search.lab.violations.unreported([])].join('; '),
  });
  const ofHosts = request.subject.scenario.actions.length > 0 ? await request.otherHosts(search.topology) : [];
  for (const item of ofHosts) search.lab.qualify(item);
  for (const kind of kinds) {
    const obstacle = await kind.obstacle?.(search);
    if (obstacle) return stopped(obstacle);
  }
  if (search.lab.endedByWarning !== null) return stopped(search.lab.endedByWarning);
  const volatile = groupsOf(search.topology.participants.filter(isVolatile));
  const spared = [...protectData(baseline, search.topology, search.lab, search.note), ...volatile];
  if (search.lab.endedByWarning !== null) return stopped(search.lab.endedByWarning);
  const phasesOf = async (some: readonly PhaseKind[]) => {
    const phases: Phase[] = [];
    for (const kind of some) phases.push(...(await kind.phasesOf(search, spared)));
    return phases;
  };
  const isOfRaft = testsOnlyRaft(request.subject.scenario, search.topology);
  const later = request.forMs > 0 && isOfRaft ? kinds.filter(({ survey }) => survey !== undefined) : [];
  const first = kinds.filter((kind) => !later.includes(kind));
  for (const { survey } of first)
    if (survey !== undefined) showProgress(request, search.deadline, () => beforeTrials(survey));
  const phases = await phasesOf(first);
  // Scenarios are written from the lab's subject, which has the checks that the first run has added for a cluster.
  const saved = new SavedFindings(request.out, search.lab.subject);
  const engine = new SearchEngine({
    ...search,
    phases,
    testsOnlyRaft: isOfRaft,
    findingsMax: request.findingsMax,
    survey: later.length === 0 ? undefined : () => phasesOf(later),
    saved,
    violations: search.lab.violations,
    jobLimit: search.lab.slots,
    listener: listenerOf(search, saved),
  });
  showProgress(request, search.deadline, () => engine.progress());
  await (request.forMs === 0
    ? engine.plan()
    : engine.search(baseline.result.outcome === 'passed' ? undefined : baseline));

  const { topology } = engine;
  const start = startOf(baseline, request, search.lab);
  const explore = reachOf(request.subject.scenario, topology);
  const verdict = engine.verdict(
    [
      ...start.qualifiers,
      ...reachBlockers(topology, explore),
      ...qualifiersOf('search-stopped', [search.lab.endedByWarning ?? []].flat()),
      ...qualifiersOf('out-of-reach', gapsOf(topology, explore)),
    ],
    request.policy,
  );
  // Every other warning was printed when it arose.
  for (const item of engine.phaseQualifiers()) if (item.level === 'warning') search.lab.qualify(item);
  const unused = unusedServices(request.subject.scenario, topology).map((name) =>
    qualifier('untried-fault', `unchecked: ${name}, because no connection to it was seen`),
  );
  search.lab.keepTrials([...verdict.findings, ...verdict.trials].map(({ evidence }) => evidence));
  await search.lab.retitle(trialPagesOf(verdict));
  const sweeps = phases.filter((phase) => phase.type === 'live');
  const others =
    sweeps.length === phases.length || request.subject.scenario.explore.isOfActions
      ? [`${otherFaultsText}: for those, ${otherFaultsAdvice(request.subject)}.`]
      : [];
  return {
    ...start,
    ...verdict,
    learned: learnedText(topology),
    summary: [verdict.summary, ...others].join(' '),
    summaryLines: [...verdict.summaryLines, ...others],
    ...qualifierFields([...verdict.qualifiers, ...unused]),
    scenarios: [...start.scenarios, ...verdict.scenarios],
    ...(sweeps.length > 0 && { actions: sweeps.flatMap(({ sequence }) => sequence ?? []) }),
  };
}

function showProgress(
  { listener, redactor }: SearchRequest,
  deadline: Deadline,
  progress: SearchEngine['progress'],
): void {
  listener.watch(() => redactor.redact({ ...progress(), elapsedMs: deadline.elapsedMs(), leftMs: deadline.leftMs() }));
}

function otherFaultsAdvice({ isFromFlags }: Subject): string {
  return isFromFlags ? 'write a file with chaos init --action, and search from it' : 'search without only';
}

function listenerOf(
  { request, lab, baseline, topology: first, selection, note }: Search,
  saved: SavedFindings,
): EngineListener {
  const { scenario } = request.subject;
  return {
    note,
    planned() {
      for (const { key, pattern } of selection.unmatched()) {
        if (!kinds.some((kind) => kind.ownsPattern?.(pattern, scenario) && kind.mustMatch?.(pattern, key))) continue;
        const nearest = selection.nearest(pattern);
        const hint = nearest === null ? 'chaos explore --plan lists the trials' : `did you mean ${nearest}?`;
        const unmatched = qualifier(
          'unmatched-pattern',
          `explore.${key}: no planned trial matches ${pattern}: ${hint}`,
        );
        lab.qualify(key === 'only' ? unmatched : asHint(unmatched));
      }
    },
    learned(topology) {
      lab.subject = { ...lab.subject, awaitCalls: awaitedCallers(topology), awaitEtcd: awaitedEtcdOf(first, topology) };
      if (lab.slots.jobs !== 1) runInTurn(sharedServers(topology, scenario.explore), lab, note);
    },
    weakened(consistency) {
      lab.subject = { ...lab.subject, consistency };
      note(`the store has served stale reads, so the search goes on with consistency: ${consistency}`);
    },
    save: (failure, phase, previous) =>
      writeFinding(failure, phase, {
        ...request,
        subject: lab.subject,
        baseline,
        previous,
        knownFile: saved.fileOf(failure, phase),
      }),
    found: (finding) => request.listener.found(request.redactor.redact(finding)),
    withdraw(finding, reason) {
      removeScenario(finding);
      request.listener.withdrawn(request.redactor.redact(finding), reason);
    },
    recall: (failure, phase, replay) => saved.replay(failure, phase, replay),
  };
}

/** Returns the result of a search that ends with its first run. */
function startOf(first: Ran | null, { subject, seed, policy, command }: SearchRequest, lab: ProcessLab): Exploration {
  const { name } = subject.scenario;
  const empty = {
    version: 1,
    name,
    command,
    folder: process.cwd(),
    flags: unwrittenFlags(subject),
    project: projectOf(subject),
    seed,
    extent: noExtent,
    ...qualifierFields(underPolicy([...(subject.qualifiers ?? []), ...lab.qualifiers], policy)),
    findings: [],
    trials: [],
    ...noTotals,
  } as const;
  if (first === null) return { ...empty, outcome: 'inconclusive', learned: '', summary: 'interrupted', scenarios: [] };
  const { result, evidence } = first;
  const [cause] = causesOf(result);
  const exceptions = exceptionsOf(first);
  return {
    ...empty,
    ...(exceptions.length > 0 && { exceptions }),
    outcome: result.outcome,
    learned: result.topology === undefined ? '' : learnedText(result.topology),
    summary:
      cause === undefined || lab.endedByWarning !== null
        ? (lab.endedByWarning ?? '')
        : `the run without faults must pass first (${evidence}): ${subject.isFromFlags ? cause.name.replace(/^action (\w+) \(line \d+\)$/, '$1') : cause.name}: ${cause.detail}`,
    scenarios: [{ ...result, name }],
  };
}
