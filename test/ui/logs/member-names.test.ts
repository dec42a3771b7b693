import { expect, it } from 'vitest';
import { memberNames, withNames } from '../../../src/ui/logs/member-names.ts';
import { parseQuery } from '../../../src/ui/logs/query.ts';

const member = (name: string, memberId: string | null) => ({ name, member: { memberId } });
const names = memberNames([member('etcd1', 'ce15836d1ba5c146'), member('etcd2', 'b5'), { name: 'web' }], new Map());

it('stand where etcd writes ids', () => {
  expect(withNames('ce15836d1ba5c146 received MsgVoteResp from 00000000000000b5, not ce15836d1ba5c147', names)).toBe(
    'etcd1 received MsgVoteResp from etcd2, not ce15836d1ba5c147',
  );
});

it('stay the same object until one changes', () => {
  expect(memberNames([member('etcd1', 'ce15836d1ba5c146'), member('etcd2', 'b5')], names)).toBe(names);
  expect(memberNames([member('etcd1', 'ce15836d1ba5c146'), member('etcd2', 'b6')], names)).not.toBe(names);
});

it('stay for a member that has left, and leave a command that can be pasted', () => {
  const later = memberNames([member('etcd2', 'b6')], names);
  expect(withNames('ce15836d1ba5c146 is lost: run: etcdctl member remove ce15836d1ba5c146', later)).toBe(
    'etcd1 is lost: run: etcdctl member remove ce15836d1ba5c146',
  );
});

it.each([
  ['from etcd1$', 'vote from ce15836d1ba5c146', true],
  ['from etcd1$', 'vote from etcd1', true],
  ['etcd1', 'etcd2', false],
  ['etcd10|[etcd1]x', 'ce15836d1ba5c146', false],
])('a search for %j in %j finds it: %j', (pattern, line, isFound) => {
  const query = parseQuery(pattern, false, names);
  expect(query.ok && query.value.regex.test(line)).toBe(isFound);
});
