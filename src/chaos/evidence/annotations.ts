/** Writes the failures of a scenario as workflow commands, which GitHub Actions shows at their lines of the file. Pure. */

import type { YamlPath } from '../../base/files/yaml.ts';
import { plainText } from '../../base/text/plain-text.ts';
import type { ScenarioResult } from '../result/result.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { type Cause, causeNotes, distinctCausesOf } from './causes.ts';

/** GitHub shows ten errors of a step, and a job may have several scenarios. */
const annotationsMax = 3;

/** `file` is the path of the scenario in the repository. */
export function annotationLines(
  result: ScenarioResult,
  scenario: Pick<Scenario, 'problemsOf'>,
  file: string,
): readonly string[] {
  const causes = distinctCausesOf(result).filter(({ outcome }) => outcome === result.outcome);
  return causes.slice(0, annotationsMax).map((cause) => {
    const line = cause.step?.line ?? keyLine(cause, scenario) ?? stepLine(cause, result) ?? 1;
    const properties = Object.entries({ file, line: String(line), title: `${cause.name}: ${cause.outcome}` })
      .map(([name, value]) => `${name}=${escaped(value, /[%\r\n:,]/g)}`)
      .join();
    return `::error ${properties}::${escaped([cause.detail, ...causeNotes(cause, result)].join('\n'), /[%\r\n]/g)}`;
  });
}

function keyLine({ kind, subject }: Cause, scenario: Pick<Scenario, 'problemsOf'>): number | undefined {
  const section = kind === 'probe' ? 'probes' : kind === 'action' || kind === 'atomic' ? 'actions' : null;
  if (section === null || subject == null) return undefined;
  const path: YamlPath = [section, subject];
  return scenario.problemsOf([{ path, target: 'key', message: '' }])[0]?.line;
}

/** Returns the line of the last fault that had begun by the failure. */
function stepLine({ when }: Cause, { steps }: ScenarioResult): number | undefined {
  const atMs = when?.toMs ?? Number.POSITIVE_INFINITY;
  return steps.findLast(({ action, startMs }) => action === 'fault' && startMs <= atMs)?.line;
}

function escaped(text: string, special: RegExp): string {
  return plainText(text).replace(special, encodeURIComponent);
}
