/** Recognizes the findings whose scenarios an earlier search has written. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { crc32 } from 'node:zlib';
import { type Document, isMap, parseDocument } from 'yaml';
import { tryOr } from '../../base/try-or.ts';
import { scenarioProblems } from '../runner/lint/lint.ts';
import { folderOf } from '../runner/options/run-options.ts';
import { readScenarioFile, type ScenarioFile } from '../scenario-file.ts';
import { causeKeysOf } from './causes.ts';
import type { Replay } from './finding-list.ts';
import type { Script, WrittenStep } from './lab.ts';
import type { Failure, Phase } from './phase.ts';
import { type Additions, type Subject, scenarioText } from './subject.ts';
import { isSameFailure } from './symptom.ts';

type FindingScript = Script & Pick<Additions, 'mayRemain'>;
type Contents = Readonly<Partial<Record<'steps' | 'setup', readonly WrittenStep[]>>>;

interface Saved extends ScenarioFile {
  readonly contents: Contents;
}

/** The keys that may differ between two searches of the same file, also by different releases. */
const incidentalKeys = [
  'seed',
  'rounds',
  'cwd',
  'relativeTo',
  'failOnWarnings',
  'fromSearch',
  'awaitCalls',
  'awaitEtcd',
  'passwordsFrom',
  'askDeposed',
  'electionTimeout',
];

export class SavedFindings {
  readonly #subject: Subject;
  readonly #saved: readonly Saved[];
  readonly #replayed = new WeakMap<Failure, string>();

  /** Reads the folder once. A file that is not a valid scenario of this project cannot stand for a finding. */
  constructor(folder: string, subject: Subject) {
    this.#subject = subject;
    this.#saved = tryOr(() => readdirSync(folder), [])
      .filter((name) => /\.ya?ml$/.test(name))
      .map((name) => tryOr(() => readScenarioFile(join(folder, name)), null))
      .flatMap((read) => (read?.ok ? { ...read.value, contents: contentsOf(read.value.text) } : []))
      .filter(({ scenario, file }) => folderOf(scenario, file) === folderOf(subject.scenario, subject.file));
  }

  get seeds(): readonly number[] {
    return [...new Set(this.#saved.flatMap(({ scenario }) => scenario.seed ?? []))];
  }

  /** Returns the file of an earlier finding that has this script. */
  fileWith(script: Script): string | undefined {
    return this.#having(script)[0]?.file;
  }

  /** Returns a scenario that has the same steps and failed check, or that `replay` has seen fail alike. */
  fileOf(failure: Failure, phase: Phase): string | undefined {
    const same = this.#having(findingScript(failure, phase)).find((saved) =>
      hasComment(saved, checkLine(failure.symptom)),
    );
    return same?.file ?? this.#replayed.get(failure);
  }

  /**
   * Runs the scenarios with the same cause but other steps, because the bug of those scenarios may have been fixed
   * since.
   */
  async replay(failure: Failure, phase: Phase, run: Replay): Promise<void> {
    const { actions, setup } = this.#subject.scenario;
    const line = causeLine(failure, phase);
    for (const saved of this.#saved.filter((other) => hasComment(other, line))) {
      const script = {
        steps: saved.contents.steps?.slice(actions.length) ?? [],
        setup: saved.contents.setup?.slice(setup.length) ?? [],
        settleMs: saved.scenario.settleMs ?? undefined,
        consistency: failure.ran.consistency,
      };
      if (this.fileOf(failure, phase) !== undefined || !this.#having(script).includes(saved)) continue;
      // The project may have changed since, as when a process has become a service.
      if ((await scenarioProblems(saved.scenario, saved.file, this.#subject.flags)).length > 0) continue;
      const ran = await run(script);
      if (ran?.symptoms.some((symptom) => isSameFailure(symptom, failure.symptom)))
        this.#replayed.set(failure, saved.file);
    }
  }

  #having(script: FindingScript): readonly Saved[] {
    if (this.#saved.length === 0) return [];
    const wanted = contentsOf(scenarioText(this.#subject, { ...script, seed: 0, cwd: '.' }));
    return this.#saved.filter(({ contents }) => isDeepStrictEqual(contents, wanted));
  }
}

export function findingScript({ trial, symptom, ran }: Failure, phase: Phase): FindingScript {
  return { ...phase.scriptOf(trial), consistency: ran.consistency, mayRemain: symptom.writes?.preliminary ?? [] };
}

export function checkLine({ check }: { readonly check: string }): string {
  return `Failed check: ${check}`;
}

export function causeLine(failure: Failure, phase: Phase): string {
  // A checksum, because the key of a cause may quote the application's output.
  return `Cause id: ${crc32(causeKeysOf(failure, phase)[0]).toString(16)}`;
}

function hasComment({ text }: Saved, line: string): boolean {
  return text.split(/\r?\n/).includes(`# ${line}`);
}

/** `text` must be a valid scenario. */
function contentsOf(text: string): Contents {
  const document = parseDocument(text, { schema: 'failsafe' });
  // The rate of a sequence follows from the measured election timeout.
  if (document.hasIn(['load', 'rate'])) document.deleteIn(['load', 'rate']);
  deleteStatedDefaults(document);
  const entries = Object.entries(document.toJS() ?? {});
  return Object.fromEntries(entries.filter(([key]) => !incidentalKeys.includes(key)));
}

/** Found scenarios of 0.11.0 state two settings that have become the default. */
function deleteStatedDefaults(document: Document): void {
  if (document.getIn(['cluster', 'recovery']) === 'etcd') document.deleteIn(['cluster', 'recovery']);
  const [cluster, actions] = [document.get('cluster'), document.get('actions')];
  if (isMap(cluster) && cluster.items.length === 0) document.delete('cluster');
  for (const { value: action } of isMap(actions) ? actions.items : []) {
    const atomic = isMap(action) ? action.get('atomic') : null;
    if (isMap(action) && isMap(atomic) && atomic.delete('strict') && atomic.items.length === 0)
      action.set('atomic', 'true');
  }
}
