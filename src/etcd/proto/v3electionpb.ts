/** v3electionpb: the messages of the Election service. */
import { headerField } from './etcdserverpb-header.ts';
import { keyValue } from './mvccpb.ts';
import { bytes, int53, int64, type MessageOf, message, nested, optional, single } from './table.ts';

/** What a winner of an election shows to proclaim or resign. */
const leaderKey = message('LeaderKey', {
  /** The name of the election. */
  name: single(1, 'name', bytes),
  /** The key that exists as long as the leadership lasts. */
  key: single(2, 'key', bytes),
  /** The revision at which the key was created. */
  rev: single(3, 'rev', int53),
  lease: single(4, 'lease', int64),
});
export type LeaderKey = MessageOf<typeof leaderKey>;

const leader = optional(1, 'leader', nested(leaderKey));

export const campaignRequest = message('CampaignRequest', {
  name: single(1, 'name', bytes),
  lease: single(2, 'lease', int64),
  value: single(3, 'value', bytes),
});

export const campaignResponse = message('CampaignResponse', {
  header: headerField,
  leader: optional(2, 'leader', nested(leaderKey)),
});
export type CampaignResponse = MessageOf<typeof campaignResponse>;

export const leaderRequest = message('LeaderRequest', { name: single(1, 'name', bytes) });

export const leaderResponse = message('LeaderResponse', {
  header: headerField,
  kv: optional(2, 'kv', nested(keyValue)),
});

export const resignRequest = message('ResignRequest', { leader });
export const resignResponse = message('ResignResponse', { header: headerField });

export const proclaimRequest = message('ProclaimRequest', { leader, value: single(2, 'value', bytes) });
export const proclaimResponse = message('ProclaimResponse', { header: headerField });
