import { expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { TestMember } from '../../support/member/member.ts';

it('a member without a quorum says that it lives, that it is not healthy, and its metrics', {
  tags: 'slow',
}, async () => {
  const [port, absentPort] = await freePorts(2);
  const metricsUrl = `http://localhost:${port}`;
  await using member = await TestMember.create({ flags: [`--listen-metrics-urls=${metricsUrl}`] });
  // It cannot lead without the other one, and serves no clients.
  member.start([`--initial-cluster=infra1=${member.options.peerUrl},infra2=http://127.0.0.1:${absentPort}`]);
  await member.waitForLog('"serving metrics"');
  const get = async (path: string): Promise<string> => {
    const answer = await fetch(metricsUrl + path);
    return `${answer.status} ${(await answer.text()).trim()}`;
  };
  expect(await get('/livez')).toBe('200 ok');
  expect(await get('/health')).toBe('503 {"health":"false","reason":"RAFT NO LEADER"}');
  expect(await get('/metrics')).toMatch(/^200 [\s\S]*\netcd_server_has_leader 0\n/);
  expect(await get('/version')).toBe('404 404 page not found');
});
