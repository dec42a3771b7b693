/** Feeds the roles of a run's Rafts to the tally of `expect.monotonicTerms`. */
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';
import { groupOf, isVolatile } from '../../../supervisor/participant.ts';
import { fromUptimeMs } from '../../clock.ts';
import type { CheckReport } from '../../result/result.ts';
import { mainRafts } from '../../tested-clusters.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../probes/excuses.ts';
import { TermTally } from './term-tally.ts';

export interface TermCheck {
  judge(): CheckReport;
  close(): void;
}

type TermContext = Pick<StepContext, 'noteViolation'> & {
  readonly run: Pick<ObservedRun, 'participants'> & { readonly observer: Pick<Observer, 'follow' | 'followRoles'> };
};

/** Call this before the first step. */
export function checkTerms(context: TermContext): TermCheck {
  const { participants, observer } = context.run;
  const rafts = mainRafts(participants);
  const members = participants.filter((participant) => rafts.includes(groupOf(participant)));
  const tally = new TermTally();
  /** The targets of each active fault that takes data. */
  const losing = new Map<string, readonly string[]>();
  const leaveEvents = observer.follow((event) => {
    if (event.type === 'member-exited' && members.some((one) => one.name === event.name && isVolatile(one)))
      tally.forget(event.name);
    if (event.type === 'fault-healed') losing.delete(event.id);
    if (event.type !== 'fault-injected') return;
    const { id, targets } = event.fault;
    const injection = injectionOf(event.fault);
    if (injection === null || !kindOf(injection).takesData?.(injection)) return;
    losing.set(id, targets);
    for (const name of targets) tally.forget(name);
  });
  const leaveRoles = observer.followRoles({
    onSample(sample) {
      const { process, heardMs } = sample;
      if (!members.some(({ name }) => name === process) || [...losing.values()].flat().includes(process)) return;
      tally.onSample({ ...sample, heardMs: fromUptimeMs(heardMs) });
      if (tally.isViolated) context.noteViolation();
    },
    onAsleep() {},
  });
  return {
    judge: () => ({ kind: 'terms', ...tally.judge() }),
    close() {
      leaveEvents();
      leaveRoles();
    },
  };
}
