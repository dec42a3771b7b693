/** The check `expect.monotonicTerms`: feeds the roles of a run's Rafts to its tally. */
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';
import { groupOf, isVolatile } from '../../../supervisor/participant.ts';
import { fromUptimeMs } from '../../clock.ts';
import type { CheckReport } from '../../result/result.ts';
import { mainRafts } from '../../tested-clusters.ts';
import type { Check } from '../check.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../faults/observed-run.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import { TermTally } from './term-tally.ts';

type TermContext = Pick<StepContext, 'faults' | 'noteViolation'> & {
  readonly run: Pick<ObservedRun, 'participants'> & { readonly observer: Pick<Observer, 'follow' | 'followRoles'> };
};

export function termCheck(context: TermContext) {
  const tally = new TermTally();
  let leaves: readonly (() => void)[] = [];
  const close = () => {
    for (const leave of leaves) leave();
  };
  return {
    afterViolation: 'failures',
    start() {
      leaves = followTerms(tally, context);
    },
    judge(): readonly [CheckReport] {
      close();
      return [{ kind: 'terms', ...tally.judge() }];
    },
    close,
  } as const satisfies Check;
}

/** Returns the functions that end it. */
function followTerms(tally: TermTally, context: TermContext): readonly (() => void)[] {
  const { participants, observer } = context.run;
  const rafts = mainRafts(participants);
  const members = participants.filter((participant) => rafts.includes(groupOf(participant)));
  const isLosingData = (name: string) => context.faults.timeline.active.flatMap(losersOf).includes(name);
  return [
    observer.follow((event) => {
      if (event.type === 'member-exited' && members.some((one) => one.name === event.name && isVolatile(one)))
        tally.forget(event.name);
    }),
    context.faults.follow({
      onInjected(record) {
        for (const name of losersOf(record)) tally.forget(name);
      },
    }),
    observer.followRoles({
      onSample(sample) {
        if (!members.some(({ name }) => name === sample.process) || isLosingData(sample.process)) return;
        tally.onSample({ ...sample, heardMs: fromUptimeMs(sample.heardMs) });
        if (tally.isViolated) context.noteViolation();
      },
      onAsleep() {},
    }),
  ];
}

/** Returns the targets of a fault that takes data. */
function losersOf({ fault }: FaultRecord): readonly string[] {
  const injection = injectionOf(fault);
  return injection !== null && kindOf(injection).takesData?.(injection) ? fault.targets : [];
}
