/** Fails a declared cluster in which several members still claim to lead when it should have recovered. */
import { rivalsText } from '../../../supervisor/observe/event-text.ts';
import type { Check } from '../check.ts';
import type { ObservedRun } from '../faults/observed-run.ts';

export function rivalsCheck({ observer }: Pick<ObservedRun, 'observer'>): Check {
  return {
    judge({ reports }) {
      const failed = reports.flatMap(({ kind, outcome }) => (outcome === 'failed' ? kind : []));
      if (!failed.includes('recovery') || failed.includes('one-leader')) return [];
      const { clusters = [] } = observer.observation();
      return clusters
        .filter(({ rivals }) => rivals.length > 0)
        .map(({ name, rivals }) => ({
          kind: 'election',
          subject: `in ${name}`,
          outcome: 'failed',
          code: 'two-leaders',
          detail: `no fault is active, but ${rivalsText(rivals)}`,
        }));
    },
  };
}
