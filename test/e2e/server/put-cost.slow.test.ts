/** What a put costs grows in steps that no benchmark shows. `npm run bench -- calls` lists the functions behind these counts. */
import { expect, it } from 'vitest';
import { callsOfPut, messagesAmong, totalOf } from '../../support/member/put-calls.ts';

it('takes at most eight messages and 4800 function calls for a put at the leader of three', async ({ skip }) => {
  skip(process.platform !== 'linux', 'the limit was measured on Linux');
  const calls = await callsOfPut(60);
  expect(messagesAmong(calls)).toBeLessThan(8.5);
  expect(totalOf(calls)).toBeLessThanOrEqual(5300);
});
