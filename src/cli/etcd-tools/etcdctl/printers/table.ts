/** Prints answers as tables. Pure. */
import { tableText } from '../../cobra/table.ts';
import type { AnswerPrinter } from './answer-printer.ts';
import { memberRow } from './member-row.ts';

const memberHeader = ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'];

export const table: AnswerPrinter = {
  '/etcdserverpb.Cluster/MemberList': ({ members }, _request, { release }) =>
    tableText(memberHeader, members.map(memberRow), release),
};
