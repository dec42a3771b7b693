/** How etcdctl shows a member in lines and tables. */
import type { ResponseOf } from '../../../../etcd/proto/methods.ts';

type ListedMember = ResponseOf<'/etcdserverpb.Cluster/MemberList'>['members'][number];

export function memberRow({ id, name, peerUrls, clientUrls, isLearner }: ListedMember): readonly string[] {
  const status = name === '' ? 'unstarted' : 'started';
  return [id.toString(16), status, name, peerUrls.join(','), clientUrls.join(','), String(isLearner)];
}
