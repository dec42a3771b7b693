/** git for tests. macOS without Xcode's tools has a `git` that only fails. */
import { spawnSync } from 'node:child_process';
import type { TestContext } from 'vitest';

const hasGit = spawnSync('git', ['--version'], { stdio: 'ignore' }).status === 0;

/** Skips the test unless git works. */
export function needsGit({ skip }: Pick<TestContext, 'skip'>): void {
  skip(!hasGit, 'needs git');
}
