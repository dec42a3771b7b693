/** The messages of the Cluster service. */
import { headerField } from './etcdserverpb-header.ts';
import { bool, message, nested, optional, repeated, single, string, uint64 } from './table.ts';

const memberMessage = message('Member', {
  id: single(1, 'ID', uint64),
  name: single(2, 'name', string),
  peerUrls: repeated(3, 'peerURLs', string),
  clientUrls: repeated(4, 'clientURLs', string),
  isLearner: single(5, 'isLearner', bool),
});

const members = repeated(2, 'members', nested(memberMessage));

export const memberAddRequest = message('MemberAddRequest', {
  peerUrls: repeated(1, 'peerURLs', string),
  isLearner: single(2, 'isLearner', bool),
});

export const memberAddResponse = message('MemberAddResponse', {
  header: headerField,
  member: optional(2, 'member', nested(memberMessage)),
  members: repeated(3, 'members', nested(memberMessage)),
});

export const memberRemoveRequest = message('MemberRemoveRequest', { id: single(1, 'ID', uint64) });

export const memberRemoveResponse = message('MemberRemoveResponse', { header: headerField, members });

export const memberUpdateRequest = message('MemberUpdateRequest', {
  id: single(1, 'ID', uint64),
  peerUrls: repeated(2, 'peerURLs', string),
});

export const memberUpdateResponse = message('MemberUpdateResponse', { header: headerField, members });

export const memberListRequest = message('MemberListRequest', { linearizable: single(1, 'linearizable', bool) });

export const memberListResponse = message('MemberListResponse', { header: headerField, members });

export const memberPromoteRequest = message('MemberPromoteRequest', { id: single(1, 'ID', uint64) });

export const memberPromoteResponse = message('MemberPromoteResponse', { header: headerField, members });
