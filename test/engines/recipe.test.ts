import { it } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { importImage } from '../support/images.ts';

// The engine has its own network, so the recipe's port is free.
it.runIf(process.env['PRIVATE_DOCKER'])('the recipe for Compose does what it shows', async () => {
  await importImage('redis:7', ['redis-server']);
  await runPage('docs/guides/recipes/compose.md');
});
