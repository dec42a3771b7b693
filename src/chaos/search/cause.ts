/** Explains a failure: the response, and the log lines that the run without faults lacks. Pure. */

import { abridged } from '../../base/shortened.ts';
import { maskPasswords } from '../../base/shown-url.ts';
import { isEtcd } from '../../supervisor/participant.ts';
import { responseText } from '../evidence/causes.ts';
import { type FailureStory, failureStory } from '../evidence/failure-story.ts';
import { timeAxis } from '../history/time-axis.ts';
import { cutLines } from '../result/disk-result.ts';
import { type ProcessOutput, sinceStart } from '../result/result.ts';
import { crashErrorOf } from '../runner/logs/crash-error.ts';
import type { Ran } from './lab.ts';
import type { Symptom } from './symptom.ts';

export interface Explanation {
  /** The status and the start of the body, or a command's output, of the attempt that failed. */
  readonly response?: string | undefined;
  /** Lines about the last power failure of each process: its file calls, the cut, and what the files lost. */
  readonly disk?: readonly string[];
  /** The operations that contradict each other, on a time axis. They replace `log`. */
  readonly diagram?: readonly string[];
  /** What the terminal shows in place of `diagram` and `disk`, with what was observed and what else has failed. */
  readonly story?: FailureStory;
  /** The new log lines of each process, the likeliest cause first. */
  readonly log?: readonly ProcessOutput[];
}

interface Failed {
  readonly symptom: Symptom;
  readonly ran: Ran;
}

const processesMax = 3;
const linesMax = 4;
const lineLengthMax = 300;
const errorWord =
  /error|exception|fatal|panic|fail|refused|reset|closed|lost|time.?out|timed out|unavailable|terminat/i;
/** The frames and the boilerplate of stack traces. */
const traceLine =
  /^(?:\s*[^\p{L}]*$|\s+(?:at|from|File|raise|throw) |\s+[\w$[\]()]+: .*[,{[]$|\t|Traceback |Node\.js v|node:|goroutine |During handling |The above exception |\(Background on )/u;

export function explain(failed: Failed, baseline: Ran): Explanation {
  const disk = cutLines(failed.ran.result.disks);
  const { witness, failure, process } = failed.symptom;
  // A run without faults that has failed shows the cause itself.
  const usual = baseline.result.outcome === 'passed' ? baseline.logs : [];
  const story = failureStory(failed.ran.result, failed.symptom.check);
  return {
    ...(story !== null && { story }),
    ...(disk.length > 0 && { disk }),
    response: responseText(failure),
    ...(witness !== undefined && { diagram: timeAxis(sinceStart(witness, failed.ran.result)) }),
    log: witness === undefined ? newLines(usual, logsByRelevance(failed), process) : [],
  };
}

/** Order: the failed process, then callers, then servers. An etcd is quoted only if it crashed. */
function logsByRelevance({ symptom, ran: { result, logs } }: Failed): readonly ProcessOutput[] {
  const { participants = [], calls = [] } = result.topology ?? {};
  const others = participants.filter((participant) => !isEtcd(participant)).map(({ name }) => name);
  const probed = result.probes?.find(({ name }) => name === symptom.subject)?.processes ?? [];
  const callers = others.filter((name) => calls.some(({ caller }) => caller === name));
  const names = new Set([symptom.process, ...probed, ...callers, ...others]);
  return [...names].flatMap((name) => logs.find((log) => log.name === name) ?? []);
}

/** Returns a few lines of each log that differ from the baseline, and from each other, in more than numbers and ids. */
export function newLines(
  baseline: readonly ProcessOutput[],
  logs: readonly ProcessOutput[],
  crashed?: string,
): readonly ProcessOutput[] {
  const known = new Set(baseline.flatMap(({ lines }) => lines.map(shapeOf)));
  const outputs = logs.map(({ name, lines }) => {
    const crash = name === crashed ? crashErrorOf(lines) : undefined;
    const fresh: string[] = [];
    for (const line of lines) {
      if (!known.has(shapeOf(line)) && !traceLine.test(line) && !crash?.includes(line)) fresh.push(line);
      known.add(shapeOf(line));
    }
    const unindented = fresh.filter((line) => !/^\s/.test(line));
    const messages = unindented.length > 0 || crash !== undefined ? unindented : fresh;
    const errors = messages.filter((line) => errorWord.test(line));
    const chosen = messages.length > linesMax && errors.length > 0 ? errors : messages;
    // The first lines tell how it began, and the last ones why it stayed so.
    const ends = chosen.filter((_, at) => at < linesMax / 2 || at >= chosen.length - linesMax / 2);
    return { name, lines: [...(crash === undefined ? [] : [crash]), ...ends].map(shown) };
  });
  return outputs.filter(({ lines }) => lines.length > 0).slice(0, processesMax);
}

function shapeOf(line: string): string {
  return line
    .replace(/clusterctl-[\w-]+/g, '')
    .replace(/[\w-]+/g, (word) => (/\d|^\w{32,}$/.test(word) ? '0' : word))
    .replace(/\s+/g, ' ');
}

function shown(text: string): string {
  return abridged(maskPasswords(text.trim()), lineLengthMax);
}
