/** Prints answers as tables. Pure. */

import type { ResponseOf } from '../../../../etcd/proto/methods.ts';
import { tableText } from '../../cobra/table.ts';
import type { AnswerPrinter } from './answer-printer.ts';

type ListedMember = ResponseOf<'/etcdserverpb.Cluster/MemberList'>['members'][number];

const memberHeader = ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'];

export const table: AnswerPrinter = {
  '/etcdserverpb.Cluster/MemberList': ({ members }, _request, { release }) =>
    tableText(memberHeader, members.map(memberRow), release),
};

/** How etcdctl shows a member in lines and tables. */
export function memberRow({ id, name, peerUrls, clientUrls, isLearner }: ListedMember): readonly string[] {
  const status = name === '' ? 'unstarted' : 'started';
  return [id.toString(16), status, name, peerUrls.join(','), clientUrls.join(','), String(isLearner)];
}
