/**
 * `npm run bench -- record-writes FILE.json.gz [ARGUMENT…]` runs `chaos explore ARGUMENT…` for one action, and records its
 * writes for the benchmark `verdicts`. With only a file, it lists the recorded runs for labelling, without any verdict.
 */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { callName } from '../src/chaos/call-sites.ts';
import { writesText } from '../src/chaos/result/write-comparison.ts';
import type { TrialMessage } from '../src/chaos/runner/actions/trial.ts';
import { trialChannel } from '../src/chaos/runner/actions/trial.ts';
import {
  type RecordedStack,
  rawDifferences,
  readRecording,
  writeRecording,
} from '../test/support/verdicts/recording.ts';

/** Keeps the first run of each different result. */
function stacksOf(trials: readonly TrialMessage[]): readonly RecordedStack[] {
  const seen = new Set<string>();
  const stacks = [...new Set(trials.map(({ atomic }) => atomic))].map((check) => {
    const { executions, ...input } = check.input();
    const runs = executions.flatMap((run) => {
      const result = [run.hasSucceeded, ...rawDifferences(input, run)].join();
      if (seen.has(result)) return [];
      seen.add(result);
      const trial = trials.findLast((other) => other.atomic === check && other.execution.id <= run.id);
      const hits = trial?.sites.flatMap(({ call, nth }) =>
        call.effect === undefined ? [] : `${call.effect.type} at ${callName(call)} #${nth.request ?? nth.response}`,
      );
      return {
        ...run,
        id: seen.size,
        fault: `${trial?.execution.id === run.id ? '' : 'none, after '}${hits?.join(', ') ?? 'the start'}`,
      };
    });
    return { ...input, runs };
  });
  return stacks.filter(({ runs }) => runs.length > 0);
}

function record(file: string, words: readonly string[]): void {
  const trials: TrialMessage[] = [];
  trialChannel.subscribe((message) => trials.push(message as TrialMessage)); // the channel has no other messages
  process.once('exit', () => writeRecording(file, stacksOf(trials)));
  const program = fileURLToPath(new URL('../../bin/clusterctl', import.meta.url));
  process.argv = [process.execPath, program, 'chaos', 'explore', ...words];
  createRequire(import.meta.url)(program);
}

function list(file: string): void {
  for (const stack of readRecording(file)) {
    console.log('The commits of a run without faults:');
    for (const writes of Map.groupBy(stack.faultless.at(-1)?.writes ?? [], ({ commit }) => commit).values())
      console.log(`    ${writes[0]?.caller}: ${writesText(writes)}`);
    for (const run of stack.runs) {
      console.log(`run ${run.id} ${run.hasSucceeded ? 'succeeded' : 'failed'}; fault: ${run.fault}`);
      for (const line of run.writes.length === 0 ? ['no writes'] : rawDifferences(stack, run))
        console.log(`    ${line}`);
    }
  }
}

const [file, ...words] = process.argv.slice(2);
process.chdir(process.env['INIT_CWD'] ?? '.');
if (file === undefined) {
  console.error('usage: npm run bench -- record-writes FILE.json.gz [ARGUMENT…]');
  process.exitCode = 2;
} else if (words.length === 0) list(file);
else record(file, words);
