import { it } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { importImage } from '../support/containers/images.ts';

// The engine has its own network, so the recipes' ports are free.
it.runIf(process.env['PRIVATE_DOCKER'])('the recipes with containers do what they show', async () => {
  await importImage('redis:7', ['redis-server']);
  await runPage('docs/guides/recipes/compose.md');
  await runPage('docs/guides/recipes/test-database.md');
});
