/** The election sequences that come with clusterctl: what each needs, whether a pass requires it, and how it ends. */

export type Need =
  /** The load can write at each member that may lead. */
  | 'writes'
  /** The load can also read there. */
  | 'reads'
  /** The search may kill or stop a member. */
  | 'restarts'
  /** The number of writes that leads to a snapshot is known. */
  | 'snapshots'
  /** The search may slow a member's disk, and cut its power. */
  | 'disk-faults'
  | 'five-voters'
  /** Members can be removed and added again. */
  | 'removals'
  /** The leadership can be transferred. */
  | 'transfers';

export interface SequenceRow {
  /** The name of its file in examples/chaos/elections, without the extension. */
  readonly name: string;
  /** A search leaves the sequence out unless all of these are met. */
  readonly needs: readonly Need[];
  /**
   * What the sequence uses if it is available. Without `restarts`, a member is cut off instead of killed. With
   * `snapshots`, a step with `writes` and `for` sends enough writes for an absent member to need a snapshot.
   */
  readonly prefers?: readonly Extract<Need, 'restarts' | 'snapshots'>[];
  /** `read-copies`: after the steps of the file, a search restarts all members, and reads the copy of each. */
  readonly ending: 'none' | 'read-copies';
  /**
   * How a search varies the steps. `absence`: `a` leads, `b` is away, and `c` are the voters, and the first step with
   * `writes` for a snapshot is the one that `b` misses. `sync`: `a` may get a slow disk before the steps.
   */
  readonly varies?: 'absence' | 'sync';
  /** A search that plans the sequence cannot pass without reaching it. */
  readonly isEssential?: true;
  /**
   * `chaos watch` plays the sequence by name, from its file in examples/chaos/lessons. A lesson is `listed` only if a
   * test compares each of its sentences with the screen.
   */
  readonly lesson?: 'listed' | 'unlisted';
}

/** In the order in which a search tries them, apart from those that it moves to the front for what a user has declared. */
export const sequenceTable: readonly SequenceRow[] = [
  {
    name: 'comeback',
    needs: ['writes'],
    prefers: ['restarts', 'snapshots'],
    ending: 'read-copies',
    varies: 'absence',
    isEssential: true,
  },
  { name: 'deposed', needs: ['writes'], ending: 'none', lesson: 'listed' },
  { name: 'second-vote', needs: ['restarts'], ending: 'none', lesson: 'listed' },
  { name: 'laggard', needs: ['writes', 'restarts'], ending: 'none', lesson: 'listed' },
  { name: 'long-tail', needs: ['writes'], ending: 'none', lesson: 'listed' },
  { name: 'figure-8', needs: ['writes'], ending: 'none', lesson: 'listed' },
  { name: 'late-vote', needs: [], ending: 'none', lesson: 'listed' },
  { name: 'second-reign', needs: ['writes', 'five-voters'], ending: 'none', lesson: 'unlisted' },
  { name: 'held-read', needs: ['writes', 'reads'], ending: 'none' },
  { name: 'over-tail', needs: ['writes', 'snapshots'], ending: 'read-copies' },
  { name: 'second-snapshot', needs: ['writes', 'snapshots', 'restarts'], ending: 'read-copies', varies: 'absence' },
  { name: 'held-sync', needs: ['writes', 'restarts', 'disk-faults'], ending: 'read-copies', varies: 'sync' },
  { name: 'interrupted', needs: ['writes', 'snapshots'], ending: 'read-copies', varies: 'absence' },
  { name: 'rejoin', needs: ['writes', 'restarts', 'removals'], prefers: ['snapshots'], ending: 'read-copies' },
  { name: 'cut-off-removals', needs: ['writes', 'removals'], prefers: ['snapshots'], ending: 'read-copies' },
  { name: 'transfer', needs: ['writes', 'transfers'], ending: 'read-copies' },
];

export const sequenceNames: readonly string[] = sequenceTable.map(({ name }) => name);
export const lessonNames: readonly string[] = sequenceTable.filter(({ lesson }) => lesson).map(({ name }) => name);
export const listedLessonNames: readonly string[] = sequenceTable
  .filter(({ lesson }) => lesson === 'listed')
  .map(({ name }) => name);
