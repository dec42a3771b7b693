/** Explains a failure: the response, and the log lines that the run without faults lacks. Pure. */

import { holderClauses } from '../../faults/model/used-member.ts';
import { isEtcd } from '../../supervisor/participant.ts';
import { causesOf, responseText } from '../evidence/causes.ts';
import { type FailureStory, failureStory } from '../evidence/failure-story.ts';
import { timeAxis } from '../history/time-axis.ts';
import { cutLines } from '../result/disk-result.ts';
import { type ProcessOutput, type ScenarioResult, sinceStart } from '../result/result.ts';
import { crashErrorOf, untilLastTrace } from '../runner/logs/crash-error.ts';
import { exceptionLines, type FailedLog, logExcerpts } from '../runner/logs/log-excerpts.ts';
import { projectFolderOf } from '../topology.ts';
import type { Ran } from './lab.ts';
import { entryOf, type Symptom } from './symptom.ts';

export interface Explanation {
  /** The status and the start of the body, or a command's output, of the attempt that failed. */
  readonly response?: string | undefined;
  /** Lines about the last power failure of each process: its file calls, the cut, and what the files lost. */
  readonly disk?: readonly string[];
  /** The operations that contradict each other, on a time axis. They replace `log`. */
  readonly diagram?: readonly string[];
  /** What the terminal shows in place of `diagram` and `disk`, with what was observed and what else has failed. */
  readonly story?: FailureStory;
  /** An excerpt of each process's log, the likeliest cause first. */
  readonly log?: readonly ProcessOutput[];
  /** The error of the process that has failed, and its nearest frame in the project. */
  readonly exception?: ProcessOutput;
}

interface Failed {
  readonly symptom: Symptom;
  readonly ran: Ran;
}

/** `culprits` are the entries of the processes that have failed. */
export function explain(failed: Failed, baseline: Ran, culprits: readonly string[] = []): Explanation {
  const disk = cutLines(failed.ran.result.disks);
  const { witness, failure, process } = failed.symptom;
  // A run without faults that has failed shows the cause itself.
  const usual = baseline.result.outcome === 'passed' ? baseline.logs : [];
  const story = failureStory(failed.ran.result, failed.symptom.check);
  const logs = logsByRelevance(failed);
  const exception = logs
    .filter(({ name }) => culprits.includes(entryOf(name)))
    .map((log) => ({ name: log.name, lines: exceptionLines(usual, log) }))
    .find(({ lines }) => lines.length > 0);
  return {
    ...(exception && { exception }),
    ...(story !== null && { story: withHolders(story, failed) }),
    ...(disk.length > 0 && { disk }),
    response: responseText(failure),
    ...(witness !== undefined && { diagram: timeAxis(sinceStart(witness, failed.ran.result)) }),
    log: witness === undefined ? logExcerpts(usual, logs, process) : [],
  };
}

/** Adds who had a watch, lease or lock on the member that the last fault before the failure hit. */
function withHolders(story: FailureStory, { symptom, ran: { result } }: Failed): FailureStory {
  const endMs = causesOf(result).find(({ name }) => name === symptom.check)?.when?.toMs ?? Number.POSITIVE_INFINITY;
  const fault = result.faults?.findLast(({ fromMs, holders }) => fromMs <= endMs && holders !== undefined);
  const lines = holderClauses(fault?.holders ?? []).map((clause) => `observed: at ${fault?.command}, ${clause}`);
  return { ...story, observed: [...story.observed, ...lines] };
}

/** Returns the exception of each process of the application whose last lines the result of this run quotes. */
export function exceptionsOf({ result, logs }: Ran): readonly ProcessOutput[] {
  return (result.output ?? []).flatMap(({ name }) => {
    const project = projectFolderOf(name, result.topology);
    const lines = untilLastTrace(logs.find((log) => log.name === name)?.lines ?? []);
    return project === undefined || crashErrorOf(lines) === undefined
      ? []
      : { name, lines: exceptionLines([], { name, lines, project }) };
  });
}

/** Order: the failed process, then callers, then servers. An etcd is quoted only if it crashed. */
function logsByRelevance({ symptom, ran: { result, logs } }: Failed): readonly FailedLog[] {
  const { participants = [], calls = [] } = result.topology ?? {};
  const others = participants.filter((participant) => !isEtcd(participant)).map(({ name }) => name);
  const probed = result.probes?.find(({ name }) => name === symptom.subject)?.processes ?? [];
  const callers = others.filter((name) => calls.some(({ caller }) => caller === name));
  const names = new Set([symptom.process, ...probed, ...callers, ...others]);
  return [...names]
    .flatMap((name) => logs.find((log) => log.name === name) ?? [])
    .map((log) => ({ ...withVerdict(log, result), project: projectFolderOf(log.name, result.topology) }));
}

/** The log of a probed process continues after the verdict, because it may log an error after its response. */
function withVerdict(log: ProcessOutput, { probes = [], output = [], calls }: ScenarioResult): FailedLog {
  // The last line is from an execution after the faulted one.
  if (calls !== undefined) return { ...log, untilVerdict: [] };
  if (!probes.some(({ processes }) => processes?.includes(log.name))) return log;
  return { ...log, untilVerdict: output.find(({ name }) => name === log.name)?.lines ?? [] };
}
