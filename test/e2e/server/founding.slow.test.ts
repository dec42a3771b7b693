/** How members begin: what a founder asks its peers first, and how long a joiner takes. */
import http from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { memberId } from '../../../src/server/cluster/ids.ts';
import { call, put } from '../../support/clients/calls.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { TestMember } from '../../support/member/member.ts';

/** etcd gives each peer a second to answer. A running peer may be busy, so its answer may take this long. */
const slowAnswerMs = 600;

describe('a founder', () => {
  it('whose cluster knows it already is refused, also if that is said late', async () => {
    await using founder = await TestMember.create();
    const { peerUrl } = founder.options;
    const [otherPort] = await freePorts(1);
    const id = memberId([peerUrl], 'etcd-cluster-1');
    const known = `[{"id":${id},"peerURLs":["${peerUrl}"],"name":"infra1","clientURLs":["http://x:1"]}]\n`;
    const peer = http.createServer((_, response) => {
      setTimeout(() => response.setHeader('X-Etcd-Cluster-Id', 'a').end(known), slowAnswerMs);
    });
    onTestFinished(() => void peer.close());
    await new Promise<void>((done) => peer.listen(otherPort, '127.0.0.1', done));
    founder.start([`--initial-cluster=infra1=${peerUrl},infra2=http://127.0.0.1:${otherPort}`]);
    const code = await new Promise((done) => founder.process?.once('close', done));
    expect(code).toBe(1);
    expect(founder.log).toContain(`member ${id.toString(16)} has already been bootstrapped`);
  });
});

describe('a second member', () => {
  it('joins the first without a request timeout, whether that still leads or has stepped down for lack of it', async () => {
    for (const isLate of [false, true]) {
      await using first = await TestMember.create();
      await first.start().ready;
      await using second = await TestMember.create({ name: 'infra2', joins: `infra1=${first.options.peerUrl}` });
      await call(first, 'Cluster/MemberAdd', { peerURLs: [second.options.peerUrl] });
      if (isLate) await first.waitForLog('stepped down to follower since quorum is not active');
      await second.start().ready;
      // etcd waits 7 s for a request that the lone member cannot serve, and 7 s for a lost publication. Each ends with a warning.
      expect(second.log).not.toMatch(/unexpected http status|failed to publish local member/);
      await put(second, 'foo', 'bar');
    }
  });
});
