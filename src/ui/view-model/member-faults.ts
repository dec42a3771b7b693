/** The faults of the palette that are about one member, or about its cluster. Pure. */
import type { DashboardAction } from '../source.ts';

interface FaultChoice {
  readonly label: string;
  readonly action: DashboardAction;
  /** The question to ask first, if the fault cannot be undone. */
  readonly question: string | null;
}

type Entry = readonly [label: string, words: string, question?: string];

/** Returns the faults that a member can have, apart from those on links and disks. */
export function memberFaults(name: string): FaultChoice[] {
  return entries([
    [`Power failure of ${name}: unsynced data are lost`, `kill ${name} --lose-unsynced`],
    [`Power failure of ${name}: a torn log`, `kill ${name} --tear-wal`],
    [`Clock of ${name}: an hour ahead`, `clock ${name} --jump 1h`],
    [`Clock of ${name}: an hour behind`, `clock ${name} --jump -1h`],
    [`Clock of ${name}: jumping back and forth`, `clock ${name} --strobe 1h`],
    [`Clock of ${name}: 10 % too fast`, `clock ${name} --drift 10%`],
    [`Throttle ${name} to 20 % of the time`, `throttle ${name} 20%`],
    [`Let ${name} open no more files`, `limit ${name} --files`],
    [`Damage the log of ${name}`, `damage ${name} --wal`],
    [`Damage the database of ${name}`, `damage ${name} --database`],
    [`Take away all data of ${name}`, `damage ${name} --wipe`],
    [`Replace ${name} by a new member`, `replace ${name}`, `Delete the data of ${name} and replace it?`],
    [`Remove ${name} from the cluster`, `remove ${name}`, `Remove ${name}? A new member can take its place.`],
    [`Keep ${name} down until it needs a snapshot`, `outdate ${name}`],
    [`Alarm of ${name}: no space left`, `alarm ${name} --nospace`],
    [`Defragment ${name}`, `defrag ${name}`],
  ]);
}

export function clusterFaults(): FaultChoice[] {
  return entries([
    ['A new leader every second', 'elections --every 1s'],
    ['Forget all earlier revisions', 'compact', 'Forget all earlier revisions for good?'],
  ]);
}

function entries(all: readonly Entry[]): FaultChoice[] {
  return all.map(([label, words, question = null]) => ({
    label,
    action: { words: ['fault', ...words.split(' ')] },
    question,
  }));
}
