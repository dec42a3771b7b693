/**
 * A Vitest reporter that appends to the file that CI_RESULTS names, one JSON object a line, so that a killed run keeps its results.
 * Each test file has a `queued` line, a line for each test, and a `finished` line. A file that could not be loaded, or a hook that failed,
 * is a result of its own, so that it cannot pass unseen.
 */
import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, SerializedError, TestCase, TestModule, TestSpecification } from 'vitest/node';
import { retryProblem } from './retry-rule.ts';

const shownLines = 12;
/** Causes can form a cycle. */
const causesMax = 5;

export default class ResultsReporter implements Reporter {
  readonly #writtenIds = new Set<string>();

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    for (const { moduleId } of specifications) append({ state: 'queued', file: relative('.', moduleId) });
  }

  onTestCaseResult(test: TestCase): void {
    if (this.#writtenIds.has(test.id)) return;
    this.#writtenIds.add(test.id);
    const result = test.result();
    const [file, name] = [test.module.relativeModuleId, test.fullName];
    if (result.state === 'passed') append({ state: 'passed', file, name, ms: test.diagnostic()?.duration });
    else if (result.state === 'skipped')
      append({
        state: 'skipped',
        file,
        name,
        message: result.note ?? test.tags.map((tag) => `tagged ${tag}`).join(', '),
      });
    else appendFailure(file, name, result.errors ?? [], [test]);
  }

  onTestModuleEnd(module: TestModule): void {
    const file = module.relativeModuleId;
    for (const test of module.children.allTests()) this.onTestCaseResult(test);
    for (const suite of [module, ...module.children.allSuites()]) {
      const name = `${suite.type === 'suite' ? suite.fullName : ''} (load or hooks)`;
      if (suite.errors().length > 0) appendFailure(file, name, suite.errors(), testsIn(suite));
    }
    append({
      state: 'finished',
      file,
      seconds: module.diagnostic().duration / 1000,
      cpuSeconds: module.meta().cpuSeconds,
      starts: module.meta().starts,
    });
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    for (const error of unhandledErrors) {
      const module = modules.find(({ moduleId }) => moduleId === error['VITEST_TEST_PATH']);
      appendFailure(module?.relativeModuleId ?? '', 'unhandled error', [error], module ? testsIn(module) : []);
    }
  }
}

function testsIn({ children }: Pick<TestModule, 'children'>): readonly TestCase[] {
  return [...children.allTests()];
}

function withCauses(error: SerializedError, depth = causesMax): readonly SerializedError[] {
  return error.cause && depth > 0 ? [error, ...withCauses(error.cause, depth - 1)] : [error];
}

/** `tests` are all that the failure may belong to. It is retried only if each of its errors allows that. */
function appendFailure(
  file: string,
  name: string,
  errors: readonly SerializedError[],
  tests: readonly TestCase[],
): void {
  const hasVerdict = tests.some((test) => test.meta().hasVerdict);
  const texts = errors.map(textsOf);
  const [problem = null] = texts.flatMap(
    (parts) => retryProblem({ file, message: parts.join('\n'), hasVerdict }) ?? [],
  );
  append({ state: 'failed', file, name, message: texts.flat().map(inBrief).join('\n'), retryProblem: problem });
}

/** An assertion message abbreviates objects, so the diff is included. */
function textsOf(error: SerializedError): readonly string[] {
  return withCauses(error)
    .flatMap(({ message, diff }) => (typeof diff === 'string' ? [message, diff] : [message]))
    .map((text) => stripVTControlCharacters(String(text)));
}

function append(line: object): void {
  appendFileSync(process.env['CI_RESULTS'] ?? '', `${JSON.stringify(line)}\n`);
}

/** The beginning says what was expected; the end of a program's output says why it failed. */
function inBrief(message: string): string {
  const lines = message.split('\n');
  if (lines.length <= 2 * shownLines) return message;
  return [...lines.slice(0, shownLines), '…', ...lines.slice(-shownLines)].join('\n');
}
