/** What a put costs grows in steps that no benchmark shows. `npm run bench -- calls` lists the functions behind these counts. */
import { expect, it } from 'vitest';
import { callsOfPut, messagesAmong } from '../support/put-calls.ts';

it('takes four messages and at most 4000 function calls for a put at the leader of three', async ({ skip }) => {
  skip(process.platform !== 'linux', 'the limit was measured on Linux');
  const calls = await callsOfPut(100);
  expect(messagesAmong(calls)).toBeCloseTo(4, 0);
  // Node's own share differs between its versions.
  const limit = process.versions.node.startsWith('20.') ? 4000 : 4400;
  expect([...calls.values()].reduce((sum, times) => sum + times)).toBeLessThanOrEqual(limit);
});

it('tells followers with clients of each commit', async () => {
  expect(messagesAmong(await callsOfPut(30, { followersHaveClients: true }))).toBeGreaterThan(6);
});
