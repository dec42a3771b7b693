import type { IncomingHttpHeaders } from 'node:http';
import { expect, it } from 'vitest';
import { Invitations } from '../../../src/server/peer/invitations.ts';

const uninvited = { 'x-clusterctl-never-started': undefined };

/** Records invitations from member 2 to member 1 of cluster c, each with some changes. */
function urlsAfter(...changes: readonly IncomingHttpHeaders[]): string[] {
  const invitations = new Invitations();
  const ids = { 'x-etcd-cluster-id': 'c', 'x-server-from': '2', 'x-raft-to': '1' };
  for (const change of changes)
    invitations.record({
      ...ids,
      'x-peerurls': 'http://a:1,http://b:1',
      'x-clusterctl-never-started': 'true',
      ...change,
    });
  return invitations.urlsFor({ clusterId: 0xcn, memberId: 1n });
}

it('an invitation counts for the URLs of its sender, whatever other clusters send', () => {
  expect(urlsAfter({}, { ...uninvited, 'x-etcd-cluster-id': 'd' })).toEqual(['http://a:1', 'http://b:1']);
});

it('an invitation for another cluster or member does not count', () => {
  expect([urlsAfter({ 'x-etcd-cluster-id': 'd' }), urlsAfter({ 'x-raft-to': '9' })]).toEqual([[], []]);
});

it('a peer that may have seen the member run overrules all invitations', () => {
  expect([urlsAfter({}, uninvited), urlsAfter({ ...uninvited, 'x-server-from': '3' }, {})]).toEqual([[], []]);
});
