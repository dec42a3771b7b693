/**
 * Prints only what fails, with the reasons at the end, then the skips of `npm test`, the slowest files, the counts and what was left out.
 * A terminal also shows what is running. `--reporter=default` lists all files instead.
 */
import { DefaultReporter, type TestCase, type TestModule, type TestModuleState } from 'vitest/node';

/** So many files are named as the slowest, if their tests take at least this long. */
const slowFilesMax = 5;
const slowMs = 10_000;

export class QuietReporter extends DefaultReporter {
  readonly #leftOut: string;

  /** `leftOut` names the tests that this run does not include. Empty if whoever runs it has chosen them. */
  constructor(leftOut: string) {
    super();
    this.#leftOut = leftOut;
  }

  protected override printTestModule(testModule: TestModule): void {
    // Whoever runs a single file in a terminal wants to see its tests.
    if (this.renderSucceed || testModule.state() === 'failed') super.printTestModule(testModule);
  }

  protected override printTestCase(state: TestModuleState, test: TestCase): void {
    if (this.renderSucceed || test.result().state === 'failed') super.printTestCase(state, test);
  }

  /** The last lines take its place. */
  override reportTestSummary(): void {}

  override onTestRunEnd(...end: Parameters<DefaultReporter['onTestRunEnd']>): void {
    super.onTestRunEnd(...end);
    const [modules, unhandled] = end;
    if (modules.length === 0) return; // vitest has said so
    for (const line of lastLines(modules, unhandled.length, this.end - this.start, this.#leftOut)) this.log(line);
  }
}

function lastLines(modules: readonly TestModule[], unhandled: number, tookMs: number, leftOut: string): string[] {
  const count = { passed: 0, failed: unhandled, skipped: 0, pending: 0 };
  const skips = new Set<string>();
  for (const testModule of modules) {
    for (const test of testModule.children.allTests()) {
      const result = test.result();
      if (result.state === 'skipped' && leftOut !== '' && test.tags.includes('slow')) continue;
      count[result.state]++;
      if (result.state === 'skipped')
        skips.add(`skipped in ${testModule.relativeModuleId}: ${result.note ?? test.fullName}`);
    }
    // A file that cannot be loaded and a hook that fails have no test of their own.
    for (const suite of [testModule, ...testModule.children.allSuites()]) count.failed += suite.errors().length;
  }
  const slow = modules
    .map((testModule) => ({ file: testModule.relativeModuleId, ms: testModule.diagnostic().duration }))
    .filter(({ ms }) => ms >= slowMs)
    .sort((a, b) => b.ms - a.ms)
    .slice(0, slowFilesMax)
    .map(({ file, ms }) => `${file} ${seconds(ms)}`);
  const counts = Object.entries(count).filter(([state, number]) => number > 0 || state === 'passed');
  const counted = counts.map(([state, number]) => `${number} ${state}`).join(', ');
  return [
    ...(leftOut === '' ? [] : skips),
    ...(slow.length === 0 ? [] : [`slowest: ${slow.join(', ')}`]),
    `${counted} in ${modules.length} ${modules.length === 1 ? 'file' : 'files'} (${seconds(tookMs)})${leftOut === '' ? '' : `; left out: ${leftOut}`}`,
  ];
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
