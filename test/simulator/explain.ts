/** Shows what happens in a scenario. One that fails is first made as short as possible. */
import { diagram, type TraceEvent } from './diagram.ts';
import { runScenario } from './run.ts';
import type { Scenario } from './scenario.ts';
import { shrink } from './shrink.ts';

/** Messages are shown only among this many events before the end. */
const messagesMax = 60;

/** Prints the run. Returns false if there is a violation. */
export async function explain(scenario: Scenario, print: (line: string) => void): Promise<boolean> {
  const { violation } = await runScenario(scenario);
  const shown = violation === null ? scenario : await shrink(scenario, violation.check, print);
  const { links, disks } = shown;
  print(`seed ${scenario.seed}: ${shown.members} members with ${shown.flags.join(' ')}`);
  const order = links.reorders ? 'in any order' : 'in order';
  print(
    `links take ${links.latencyMinMs} to ${links.latencyMaxMs} ms, ${order}, lose ${links.lossPerMille} and repeat ` +
      `${links.repeatPerMille} of 1000 messages; disks sync in ${disks.syncMinMs} to ${disks.syncMaxMs} ms`,
  );
  const events: TraceEvent[] = [];
  const outcome = await runScenario(shown, (event) => events.push(event));
  const names = Array.from({ length: 16 }, (_, machine) => `m${machine + 1}`);
  for (const line of diagram(events, names, violation === null ? 0 : messagesMax)) print(line);
  if (outcome.violation === null) {
    print(
      `passes: ${outcome.acknowledged} acknowledged writes, ${outcome.reads} reads, ${outcome.elections} elections`,
    );
    return true;
  }
  print(`fails: ${outcome.violation.check}: ${outcome.violation.message}`);
  return false;
}
