// A vitest reporter for .ci/run: writes every test's result, one JSON object a line, to the file that CI_RESULTS names.
// A file that could not be loaded, or a hook that failed, is a result of its own, so that it can't pass unseen.
import { writeFileSync } from 'node:fs';

const shownLines = 12;

/** The beginning says what was expected; the end of a program's output says why it failed. */
function inBrief(message) {
  const lines = message.split('\n');
  if (lines.length <= 2 * shownLines) return message;
  return [...lines.slice(0, shownLines), '…', ...lines.slice(-shownLines)].join('\n');
}

export default class ResultsReporter {
  onTestRunEnd(modules, unhandledErrors) {
    const results = [];
    const add = (module, name, state, errors = []) => {
      const [file, project] = [module?.relativeModuleId ?? '', module?.project.name];
      const message = errors.map((error) => inBrief(error.message)).join('\n');
      results.push(JSON.stringify({ file, project, name, state, message }));
    };
    for (const module of modules) {
      const suites = [module, ...module.children.allSuites()];
      for (const suite of suites) {
        const errors = suite.errors();
        if (errors.length > 0) add(module, `${suite.fullName ?? ''} (load or hooks)`, 'failed', errors);
      }
      for (const test of module.children.allTests()) {
        const { state, errors } = test.result();
        add(module, test.fullName, state === 'pending' ? 'failed' : state, errors);
      }
    }
    for (const error of unhandledErrors) add(null, `unhandled: ${error.message.split('\n')[0]}`, 'failed', [error]);
    writeFileSync(process.env.CI_RESULTS, `${results.join('\n')}\n`);
  }
}
