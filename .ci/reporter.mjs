// A vitest reporter that appends to the file that CI_RESULTS names, one JSON object a line, so that a run that is killed keeps its results.
// Each test file has a `queued` line, a line for each test, and a `finished` line. A file that could not be loaded, or a hook that failed,
// is a result of its own, so that it cannot pass unseen.
import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

const shownLines = 12;

export default class ResultsReporter {
  /** The ids of the tests that have been written. */
  #written = new Set();

  onTestRunStart(specifications) {
    for (const { moduleId, project } of specifications)
      append({ state: 'queued', file: relative(project.config.root, moduleId) });
  }

  onTestCaseResult(test) {
    if (this.#written.has(test.id)) return;
    this.#written.add(test.id);
    const { state, errors, note } = test.result();
    const [file, name] = [test.module.relativeModuleId, test.fullName];
    append({ state: state === 'pending' ? 'failed' : state, file, name, message: note ?? textOf(errors) });
  }

  onTestModuleEnd(module) {
    const file = module.relativeModuleId;
    for (const test of module.children.allTests()) this.onTestCaseResult(test);
    for (const suite of [module, ...module.children.allSuites()]) {
      const name = `${suite.fullName ?? ''} (load or hooks)`;
      if (suite.errors().length > 0) append({ state: 'failed', file, name, message: textOf(suite.errors()) });
    }
    append({ state: 'finished', file });
  }

  onTestRunEnd(_, unhandledErrors) {
    for (const error of unhandledErrors)
      append({ state: 'failed', file: '', name: 'unhandled error', message: textOf([error]) });
  }
}

function append(line) {
  appendFileSync(process.env.CI_RESULTS, `${JSON.stringify(line)}\n`);
}

/** Includes the diff, because an assertion message abbreviates objects. */
function textOf(errors = []) {
  const texts = errors.flatMap(({ message, diff }) => [message, diff]).filter(Boolean);
  return texts.map((text) => inBrief(stripVTControlCharacters(text))).join('\n');
}

/** The beginning says what was expected; the end of a program's output says why it failed. */
function inBrief(message) {
  const lines = message.split('\n');
  if (lines.length <= 2 * shownLines) return message;
  return [...lines.slice(0, shownLines), '…', ...lines.slice(-shownLines)].join('\n');
}
