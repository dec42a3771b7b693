/** Decides which actions overlap, and at which calls the first is held. Pure. */

import type { CallCommand } from '../../../faults/calls/call-words.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { formatFault } from '../../../faults/planning/parse.ts';
import type { Participant } from '../../../supervisor/participant.ts';
import { withExpiries } from '../../atomic/classify.ts';
import type { CommittedWrite } from '../../atomic/writes.ts';
import { writesIn } from '../../atomic/writes.ts';
import type { CallSite, Profile } from '../../call-sites.ts';
import { callName, faultAt, isCommit } from '../../call-sites.ts';
import { classifierOf, isData } from '../../races/classify.ts';
import type { Overlap, Scenario } from '../../scenario/scenario.ts';
import { actionText } from '../../scenario/schedule.ts';
import type { WrittenStep } from '../../search/lab.ts';
import type { Proposal } from '../../search/phase.ts';

export interface RaceMove {
  readonly action: string;
  readonly site: CallSite;
  readonly hold: CallCommand;
  readonly overlap: Overlap;
  /** The tables, keys and requests of the commit that the held call leads up to. Empty if the relay cannot read any. */
  readonly targets: readonly string[];
}

interface Point {
  readonly site: CallSite;
  readonly type: 'hold-request' | 'hold-response';
  readonly isEssential: boolean;
  readonly isStall?: true;
}

/** Longer than the 60 s of a session in etcd's Go client. */
const stallMinMs = 70_000;
/** How many reads before a write are held on a connection that both executions may share. */
const sharedReadsMax = 3;

/** `profiles` are by action. */
export function raceProposals(
  profiles: ReadonlyMap<string, Profile>,
  participants: readonly Participant[],
  { explore, expect }: Scenario,
): readonly Proposal<RaceMove>[] {
  const stallMs = Math.max(explore.holdMs ?? 0, stallMinMs);
  // A double click finds most races, so it comes first. With an `expect` it comes last, because it can leave that unmet for good.
  const prefersSameId = expect.checks.length === 0;
  return [...profiles].flatMap(([action, profile]) => {
    const seconds = [...profiles].flatMap(([name, other]) =>
      name === action || touches(profile, other) || touches(other, profile) ? name : [],
    );
    const awaited = profile.sites.filter(({ id }) => profile.awaited.has(id));
    const dataAt = dataFinder(profile);
    const points = pointsOf(awaited, dataAt);
    const proposalOf = (
      { site, type, isEssential, isStall }: Point,
      second: string,
      hasSameId: boolean,
    ): readonly Proposal<RaceMove>[] => {
      const hold = faultAt(site, { type }, participants);
      if (hold === null) return [];
      const move = {
        action,
        site,
        hold,
        targets: targetsAfter(site, awaited, dataAt),
        overlap: { action: second, hasSameId, stallMs: isStall ? stallMs : null },
      };
      const name = `${isStall ? 'a stalled holder' : 'an overlap'} at ${callName(site.call)} (call ${site.number} of ${action}, against ${second} with ${hasSameId ? 'one id' : 'two ids'})`;
      return [
        {
          trial: [move],
          kind: 'race',
          rank: rankBy(isStall === true, !isEssential, second !== action, hasSameId !== prefersSameId),
          shardKey: moveWords(move),
          essential: isEssential ? name : undefined,
          mayMiss: true,
        },
      ];
    };
    return seconds.flatMap((second) =>
      [false, true].flatMap((hasSameId) => points.flatMap((point) => proposalOf(point, second, hasSameId))),
    );
  });
}

/** Returns a number that sorts false before true, by the criteria from left to right. */
function rankBy(...criteria: readonly boolean[]): number {
  return criteria.reduce((rank, isLater) => 2 * rank + Number(isLater), 0);
}

/** The label of a read names its table, but no key, so any call to the server of a key may read that key. */
function touches(writer: Profile, other: Profile): boolean {
  const dataAt = dataFinder(writer);
  return writer.sites.some((site) =>
    dataAt(site).some(({ server, store, target }) =>
      other.sites.some(
        ({ call }) =>
          call.server === server &&
          (store === 'etcd' ||
            store === 'redis' ||
            call.label.split(/,? /).includes(target) ||
            call.executed?.some((write) => write.target === target)),
      ),
    ),
  );
}

function pointsOf(sites: readonly CallSite[], dataAt: DataAt): readonly Point[] {
  const points: Point[] = [];
  const hasData = sites.some((site) => dataAt(site).length > 0);
  /** For each server, the calls since its last commit. */
  const open = new Map<string, readonly CallSite[]>();
  for (const [at, site] of sites.entries()) {
    const { server, committed = [], unchecked = [], access, isHttp1 } = site.call;
    const calls = [...(open.get(server) ?? []), site];
    if (at > 0 && !open.has(server)) points.push({ site, type: 'hold-request', isEssential: false });
    const isEnd = isCommit(site) || (unchecked.length > 0 && access !== 'read' && site.call.transaction === undefined);
    open.set(server, isEnd ? [] : calls);
    if (!isEnd) continue;
    const firstWrite = calls.find(({ call }) => call.executed !== undefined) ?? site;
    // If the action writes nothing else, as a rate limiter does, its bookkeeping is its data.
    const isEssential = hasData ? dataAt(site).length > 0 : committed.length > 0;
    // Redis and gRPC clients send all requests over one connection, where a held request would also hold the second execution.
    const mayShare = !isHttp1 && committed.some(({ store }) => store === 'redis' || store === 'etcd');
    const reads = mayShare ? calls.slice(0, calls.indexOf(firstWrite)).slice(-sharedReadsMax) : [];
    points.push(
      ...reads.map((read): Point => ({ site: read, type: 'hold-response', isEssential })),
      ...(mayShare ? [{ site, type: 'hold-response', isEssential: isEssential && reads.length === 0 } as const] : []),
      { site: firstWrite, type: 'hold-request', isEssential: isEssential && !mayShare },
      { site, type: 'hold-request', isEssential: false },
    );
    const isRelease = committed.every(({ verb, store }) => verb === 'delete' && store !== 'sql');
    if (isEssential && !isRelease && holdsLock(sites.slice(0, sites.indexOf(firstWrite)), sites.slice(at)))
      points.push({ site: firstWrite, type: 'hold-request', isEssential, isStall: true });
  }
  const alike = Map.groupBy(points, ({ site, type, isStall }) => `${site.id} ${type} ${isStall}`);
  return [...alike.values()].flatMap((same) => same.find(({ isEssential }) => isEssential) ?? same[0] ?? []);
}

/** Whether one of the `earlier` calls takes a lock that can expire, and one of the `later` calls releases it. */
function holdsLock(earlier: readonly CallSite[], later: readonly CallSite[]): boolean {
  const writes = withExpiries(writesIn(earlier.map(({ call }) => call)));
  // A script or the revocation of its lease can also release a lock.
  const isReleased = ({ server, target }: CommittedWrite): boolean =>
    later.some(
      ({ call }) =>
        call.server === server &&
        (call.unchecked !== undefined ||
          /revoke$/i.test(call.label) ||
          call.committed?.some((write) => write.verb === 'delete' && write.target === target)),
    );
  // Redlock and Redisson take and release a lock with two scripts on its key.
  const scriptKeys = (sites: readonly CallSite[]): readonly string[] =>
    sites.flatMap(({ call: { unchecked = [] } }) => unchecked.flatMap(({ key }) => key ?? []));
  const laterKeys = new Set(scriptKeys(later));
  return (
    scriptKeys(earlier).some((key) => laterKeys.has(key)) ||
    earlier.some(({ call }) => /\block\/lock$/i.test(call.label)) ||
    writes.some((write) => write.verb === 'insert' && write.expires && isReleased(write))
  );
}

/** Returns the targets of the next commit to the server of this call. Bookkeeping counts only if the commit has no data. */
function targetsAfter(site: CallSite, sites: readonly CallSite[], dataAt: DataAt): readonly string[] {
  const commit = sites
    .slice(sites.indexOf(site))
    .find((later) => later.call.server === site.call.server && isCommit(later));
  const data = commit === undefined ? [] : dataAt(commit);
  return [...new Set((data.length > 0 ? data : (commit?.call.committed ?? [])).map(({ target }) => target))];
}

/** Returns the readable data that a call commits. */
type DataAt = (site: CallSite) => readonly CommittedWrite[];

function dataFinder({ sites, awaited }: Profile): DataAt {
  const writesAt = ({ id, call }: CallSite): readonly CommittedWrite[] =>
    writesIn([call]).map((write) => ({ ...write, isLate: !awaited.has(id) }));
  const classify = classifierOf([sites.flatMap(writesAt)]);
  return (site) => writesAt(site).filter((write) => write.verb !== 'opaque' && isData(classify(write)));
}

export function moveWords({ action, hold, overlap }: RaceMove): string {
  return actionText(action, [formatFault(hold)], overlap);
}

export function stepOf({ action, hold, overlap: { action: overlap, hasSameId, stallMs } }: RaceMove): WrittenStep {
  return {
    action,
    under: formatFault(hold),
    overlap,
    ids: hasSameId ? 'same' : 'different',
    ...(stallMs !== null && { stall: formatMs(stallMs) }),
  };
}
