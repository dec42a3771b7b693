/**
 * The bugs of the recall benchmark. The list is fixed, so that a search cannot improve its score by losing a bug.
 *
 * The list has every mutant of `test/simulator/mutants/raft.txt` that met both conditions when the list was made:
 * 1. `killed.tsv` named a safety check for the mutant: election safety, leader completeness, log matching, state
 *    machine safety, one vote a term, terms, log, state, proposals, read index, linearizable reads, or one that begins
 *    with "durable". A crash counts if the mutant edits `raft/` or `consensus/`.
 * 2. The mutant can do harm without a change of membership. This condition rules out alone-elsewhere,
 *    campaigns-while-installing, campaigns-with-pending-change, learner-campaigns, learner-counts,
 *    new-member-counts-match and snapshot-keeps-members.
 */

export interface RecallBug {
  readonly name: string;
  readonly members: number;
  /** Why no fault can show the bug to a client, on real processes with `recovery: etcd`. Such a bug is not in the score. */
  readonly unobservable?: string;
  /** Why the bug breaks a rule of Raft without any harm to a client. The score is given with and without such bugs. */
  readonly harmless?: string | undefined;
}

const harmless: Readonly<Record<string, string>> = {
  'vote-before-save': 'the candidate still leads only after its own vote is saved',
  'half-commits': 'among four voters, the two that commit and the three that elect always overlap',
};

const withThreeMembers = [
  'vote-before-save',
  'vote-not-synced',
  'vote-not-saved',
  'votes-twice',
  'votes-for-shorter-log',
  'votes-for-older-log',
  'votes-for-any-log',
  'pre-vote-is-vote',
  'pre-vote-counts',
  'refusals-count',
  'one-commits',
  'votes-kept-for-next-term',
  'acknowledges-before-save',
  'votes-before-save',
  'acknowledges-while-saving',
  'keeps-conflicting-entries',
  'truncates-always',
  'skips-previous-term',
  'commits-earlier-terms',
  'heartbeat-commits-beyond-match',
  'heartbeat-commits-what-it-has',
  'read-without-quorum',
  'read-before-commit-in-term',
  'read-confirmed-by-any-heartbeat',
  'read-one-early',
  'read-at-once',
  'read-contexts-mixed-up',
  'read-joins-round',
  'vote-forgotten-at-restart',
  'term-forgotten-at-restart',
  'applied-again',
  'forwarded-twice',
  'proposed-twice',
  'installs-older-snapshot',
  'snapshot-keeps-log',
  'saves-while-installing',
  'held-back-forgotten',
  'snapshot-acknowledged-at-once',
  'applies-unsaved',
  'vote-forgotten-on-step-down',
  'read-index-applied',
  'partly-applied-counts-whole',
  'replaced-not-written',
  'queue-tail-proposed-twice',
  'reads-share-the-first-index',
  'founder-without-data-founds-again',
  'fast-forwards-over-conflicts',
  'first-voter-never-sorted',
  'stale-votes',
  'failed-snapshot-counts-as-installed',
  'overtaken-save-counts',
];
/** Half of an odd number of voters, rounded up, is a quorum. */
const withFourMembers = ['half-elects', 'half-commits'];
const withFiveMembers = ['stale-acknowledgements', 'match-kept-for-next-term', 'read-with-one-answer'];

export const recallBugs: readonly RecallBug[] = [
  ...withThreeMembers.map((name) => ({ name, members: 3, harmless: harmless[name] })),
  ...withFourMembers.map((name) => ({ name, members: 4, harmless: harmless[name] })),
  ...withFiveMembers.map((name) => ({ name, members: 5, harmless: harmless[name] })),
  {
    name: 'votes-counted-twice',
    members: 5,
    unobservable: 'a candidate requests each vote once, and neither TCP nor a fault duplicates a message',
  },
  {
    name: 'waiting-answers-one-save-early',
    members: 3,
    unobservable: 'it requires two saves at once, and a sync blocks the next save',
  },
  {
    name: 'leader-counts-unsynced',
    members: 3,
    unobservable: 'a leader sends no commit index during its sync, and applies only synced entries',
  },
  {
    name: 'lone-voter-leads-before-save',
    members: 1,
    unobservable: 'the only voter acknowledges nothing before the sync that also saves its vote',
  },
];
