/** Tells a load when a cluster is electing a leader. */
import type { Timer } from '../../../base/ports.ts';
import { clusterNameOf } from '../../../supervisor/observe/cluster-progress.ts';
import { isMember } from '../../../supervisor/observe/model.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../faults/observed-run.ts';

/** A leader may be observed before it has committed its first entry. */
const aftermathMs = 300;
/** Bounds the work during a long outage. */
const electionMaxMs = 10_000;

/**
 * Calls `onElection` when one of the clusters loses its leader, with a signal that aborts shortly after it has another.
 * Returns a function that aborts that signal, and ends the calls.
 */
export function followElections(
  { run: { observer }, clock }: Pick<StepContext, 'clock'> & { readonly run: Pick<ObservedRun, 'observer'> },
  clusters: readonly string[],
  onElection: (signal: AbortSignal) => void,
): () => void {
  let election: AbortController | null = null;
  let timer: Timer | undefined;
  const end = () => {
    timer?.cancel();
    election?.abort();
    election = null;
  };
  const leave = observer.follow((event) => {
    if (event.type !== 'leader-lost' && event.type !== 'leader-changed') return;
    const members = observer.observation().processes.filter(isMember);
    if (!members.some((one) => one.member.clusterId === event.cluster && clusters.includes(clusterNameOf(one)))) return;
    timer?.cancel();
    timer = clock.after(event.type === 'leader-lost' ? electionMaxMs : aftermathMs, end);
    if (event.type !== 'leader-lost' || election !== null) return;
    election = new AbortController();
    onElection(election.signal);
  });
  return () => {
    leave();
    end();
  };
}
