/** Runs the recipes of the manual. The recipes with containers are in test/engines. */
import { it } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { needsGit } from '../support/machine/git.ts';

const recipe = (name: string) => `docs/guides/recipes/${name}.md`;

it('a client that repeats its request', () => runPage(recipe('client-retry')), 300_000);

it('git worktrees', async (test) => {
  needsGit(test);
  const commit =
    'git init -q && git add Procfile clusterctl.yaml && git -c user.name=t -c user.email=t@example.com commit -qm t';
  await runPage(recipe('worktrees'), { PAGE_SET_UP: commit });
}, 120_000);
