/** membershippb: the form of cluster versions and members' attributes in the log since 3.5. */
import { bool, message, nested, optional, repeated, single, string, uint64 } from './table.ts';

export const attributes = message('Attributes', {
  name: single(1, 'name', string),
  clientUrls: repeated(2, 'client_urls', string),
});

export const clusterVersionSetRequest = message('ClusterVersionSetRequest', { ver: single(1, 'ver', string) });

export const clusterMemberAttrSetRequest = message('ClusterMemberAttrSetRequest', {
  memberId: single(1, 'member_ID', uint64),
  memberAttributes: optional(2, 'member_attributes', nested(attributes)),
});

export const downgradeInfoSetRequest = message('DowngradeInfoSetRequest', {
  enabled: single(1, 'enabled', bool),
  ver: single(2, 'ver', string),
});
