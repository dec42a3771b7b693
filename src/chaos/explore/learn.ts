/** What comes before the trials: a run without faults, and the choice of the faults that the subject allows. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import { formatProblem } from '../../base/files/problem.ts';
import { faultVerbs } from '../../faults/table.ts';
import { formatMs } from '../../faults/words.ts';
import { undeclaredLines } from '../../supervisor/services/undeclared.ts';
import { lintScenario } from '../runner/lint.ts';
import { parseScenario } from '../scenario/parse.ts';
import type { ExplorePlan } from '../scenario/scenario.ts';
import { type Candidate, isWanted, matches } from './candidates.ts';
import type { Ran } from './confirm.ts';
import type { ProcessLab } from './lab.ts';
import { holdOf } from './plan.ts';
import { type Subject, scenarioText } from './subject.ts';
import { recovered, stepsOf } from './trial.ts';

const learnMinMs = 2_000;
const learnMaxMs = 12_000;

/** Resolves to a run without faults, after noting which links the search cannot try. Null if the user interrupts. */
export async function learn(subject: Subject, lab: ProcessLab, note: (text: string) => void): Promise<Ran | null> {
  const ran = await runWithoutFaults(subject, lab, note);
  const { participants = [], calls = [], undeclared = [] } = ran?.result.topology ?? {};
  for (const { name, isService } of participants)
    if (isService && !calls.some(({ server }) => server === name))
      note(
        `${name} gets no faults: no connection to it has passed the relay, which misses unix sockets, and without the tap all addresses but those in its variables`,
      );
  for (const line of undeclaredLines(undeclared)) note(line);
  return ran;
}

/**
 * Runs the subject without faults. Unless it has one job, two copies run at once, because only that shows a port or a lock that is written
 * into the application. If they disturb each other, the lab gets one job. Resolves to null if the user interrupts.
 */
async function runWithoutFaults(
  { scenario }: Subject,
  lab: ProcessLab,
  note: (text: string) => void,
): Promise<Ran | null> {
  const ms = Math.max(learnMinMs, Math.min(holdOf(scenario), learnMaxMs));
  const run = () => lab.run([{ wait: formatMs(ms) }, recovered]);
  if (lab.jobs === 1) return run();
  const both = await Promise.all([run(), run()]);
  const service = both[0]?.result.topology?.participants.find(({ isService }) => isService);
  if (service !== undefined) {
    // The worker of one trial could do the jobs that the broken worker of another has left.
    lab.jobs = 1;
    note(`one trial runs at a time, because they share ${service.name}`);
    return both.find((ran) => ran?.result.outcome === 'passed') ?? run();
  }
  const ports = both.flatMap((ran) => [...new Set(ran?.result.topology?.processes.flatMap(({ port }) => port ?? []))]);
  if (both.every((ran) => ran?.result.outcome === 'passed') && new Set(ports).size === ports.length) return both[0];
  lab.jobs = 1;
  const alone = await run();
  const evidence = both.find((ran) => ran?.result.outcome !== 'passed')?.evidence;
  if (alone?.result.outcome === 'passed')
    note(
      `one trial runs at a time: two copies of the application did not work side by side, as with a fixed port${evidence ? ` (${evidence})` : ''}`,
    );
  return alone;
}

/** Finds the patterns of `only` and `except` that mean nothing. A verb may be left out although it does not fit the run anyway. */
export function* patternComplaints(explore: ExplorePlan, candidates: readonly Candidate[]): Generator<Complaint> {
  const known = new Set([...candidates.map(({ verb }) => verb), ...candidates.flatMap(({ aim }) => aim.names)]);
  for (const key of ['only', 'except'] as const)
    for (const [at, pattern] of explore[key].entries()) {
      if (candidates.some((one) => matches(one, pattern)) || (key === 'except' && faultVerbs.includes(pattern)))
        continue;
      const message = `explore.${key}: no fault of this run matches ${pattern}`;
      yield { path: ['explore', key, at], target: 'value', message, hint: `there are ${[...known].join(', ')}` };
    }
  if (explore.except.length > 0 && !candidates.some((one) => isWanted(one, explore)))
    yield {
      path: ['explore', 'except'],
      target: 'key',
      message: 'explore.except: no fault is left',
      hint: 'leave out less',
    };
}

/** Resolves to why `chaos lint` refuses each fault that the subject cannot take, such as new certificates without TLS. */
export async function refusalsOf(
  subject: Subject,
  candidates: readonly Candidate[],
): Promise<ReadonlyMap<Candidate, string>> {
  const { file, flags, scenario } = subject;
  const steps = stepsOf(candidates.map((candidate) => ({ candidate, ms: holdOf(scenario), isBehind: false })));
  const parsed = parseScenario(file, scenarioText(subject, { steps, seed: 0, cwd: scenario.cwd }));
  const [problem] = parsed.ok ? await lintScenario(parsed.value, file, flags) : parsed.error.map(formatProblem);
  if (problem === undefined) return new Map();
  if (candidates.length < 2) return new Map(candidates.map((one) => [one, problem.replace(/^.*?:\d+:\d+: /, '')]));
  const middle = Math.ceil(candidates.length / 2);
  return new Map([
    ...(await refusalsOf(subject, candidates.slice(0, middle))),
    ...(await refusalsOf(subject, candidates.slice(middle))),
  ]);
}
