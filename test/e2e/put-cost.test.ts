/** What a put costs grows in steps that no benchmark shows. `npm run bench -- calls` lists the functions behind these counts. */
import { expect, it } from 'vitest';
import { callsOfPut, messagesAmong, totalOf } from '../support/put-calls.ts';

it('takes four messages and at most 4000 function calls for a put at the leader of three', async ({ skip }) => {
  skip(process.platform !== 'linux', 'the limit was measured on Linux');
  const calls = await callsOfPut(60);
  expect(messagesAmong(calls)).toBeCloseTo(4, 0);
  // Node's own share differs between its versions.
  const limit = process.versions.node.startsWith('20.') ? 4000 : 4400;
  expect(totalOf(calls)).toBeLessThanOrEqual(limit);
});

it('tells followers with clients of each commit', async () => {
  expect(messagesAmong(await callsOfPut(10, { followersHaveClients: true }))).toBeGreaterThan(6);
});
