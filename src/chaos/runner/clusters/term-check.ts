/** The check `expect.monotonicTerms`: feeds the roles of a run's Rafts to its tally. */
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';
import { groupOf, isVolatile, type Participant } from '../../../supervisor/participant.ts';
import { fromUptimeMs } from '../../clock.ts';
import type { CheckReport, Span } from '../../result/result.ts';
import { mainRafts } from '../../tested-clusters.ts';
import type { Check } from '../check.ts';
import type { StepContext } from '../context/step-context.ts';
import type { ObservedRun } from '../faults/observed-run.ts';
import type { FaultRecord } from '../faults/timeline.ts';
import { StaleLeaders } from './stale-leaders.ts';
import { TermTally } from './term-tally.ts';

type TermContext = Pick<StepContext, 'clock' | 'faults' | 'noteViolation'> & {
  readonly run: Pick<ObservedRun, 'participants'> & { readonly observer: Pick<Observer, 'follow' | 'followRoles'> };
};

/** With `writes`, a leader also fails if it is elected below the term of an acknowledged write. */
export function termCheck(context: TermContext, writes?: { followWrites(listener: (span: Span) => void): void }) {
  const tally = new TermTally();
  const stale = new StaleLeaders();
  let leaves: readonly (() => void)[] = [];
  const close = () => {
    for (const leave of leaves) leave();
  };
  return {
    afterViolation: 'failures',
    start() {
      writes?.followWrites((span) => stale.onWritten(span));
      leaves = [...followTerms(tally, context), ...(writes ? followLeaders(stale, context) : [])];
    },
    judge(): readonly [CheckReport] {
      close();
      return [{ kind: 'terms', ...(tally.isViolated ? tally.judge() : (stale.violation ?? tally.judge())) }];
    },
    close,
  } as const satisfies Check;
}

/** Returns the functions that end it. */
function followTerms(tally: TermTally, context: TermContext): readonly (() => void)[] {
  const { observer } = context.run;
  const members = membersIn(context);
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
      needsLastSamples: true,
      onSample(sample) {
        if (!members.some(({ name }) => name === sample.process) || isLosingData(sample.process)) return;
        tally.onSample({ ...sample, heardMs: fromUptimeMs(sample.heardMs) });
        if (tally.isViolated) context.noteViolation();
      },
      onAsleep() {},
    }),
  ];
}

/** Returns the functions that end it. A sequence, and so this check, has only one Raft. */
function followLeaders(stale: StaleLeaders, context: TermContext): readonly (() => void)[] {
  const { observer } = context.run;
  const members = membersIn(context);
  const memberCalled = (name: string) => members.find((member) => member.name === name);
  const takesSavedData = (record: FaultRecord) => {
    const injection = injectionOf(record.fault);
    const isPowerFailure = injection?.type === 'kill' && !injection.tearsWal && !injection.isStrict;
    return losersOf(record).some((name) => !isPowerFailure || memberCalled(name)?.etcd?.hasFsync === false);
  };
  return [
    observer.follow((event) => {
      const member = event.type === 'member-exited' ? memberCalled(event.name) : undefined;
      if (member === undefined) return;
      // The next instance cannot have campaigned before this one has exited.
      stale.onExited(member.name, context.clock.monotonicMs());
      if (isVolatile(member)) stale.forget();
    }),
    context.faults.follow({ onInjected: (record) => void (takesSavedData(record) && stale.forget()) }),
    observer.followRoles({
      onSample(sample) {
        if (memberCalled(sample.process) === undefined || context.faults.timeline.active.some(takesSavedData)) return;
        stale.onSample({ ...sample, askedMs: fromUptimeMs(sample.askedMs), heardMs: fromUptimeMs(sample.heardMs) });
        if (stale.violation !== null) context.noteViolation();
      },
      onAsleep() {},
    }),
  ];
}

function membersIn({ run: { participants } }: TermContext): readonly Participant[] {
  const rafts = mainRafts(participants);
  return participants.filter((participant) => rafts.includes(groupOf(participant)));
}

/** Returns the targets of a fault that takes data. */
function losersOf({ fault }: FaultRecord): readonly string[] {
  const injection = injectionOf(fault);
  return injection !== null && kindOf(injection).takesData?.(injection) ? fault.targets : [];
}
