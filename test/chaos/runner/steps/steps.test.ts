/** How the steps of a scenario are carried out, and how the scenario's faults end when the steps are done. */

import { describe, expect, it } from 'vitest';
import { err, ok, type Result } from '../../../../src/base/result.ts';
import type { EnvironmentVariables } from '../../../../src/base/shell/environment-variables.ts';
import { historyClock } from '../../../../src/chaos/clock.ts';
import type { StepContext } from '../../../../src/chaos/runner/context/step-context.ts';
import { StepRunner } from '../../../../src/chaos/runner/steps/steps.ts';
import type { PlannedStep } from '../../../../src/chaos/scenario/schedule.ts';
import { plainEndpoint } from '../../../../src/etcd/member-endpoint.ts';
import { formatFault } from '../../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../../src/faults/table.ts';
import type { FaultReply } from '../../../../src/supervisor/control/protocol.ts';
import type { FaultFacts } from '../../../../src/supervisor/observe/model.ts';
import { faultOf } from '../../../support/faults/fault-words.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { FakeCluster } from '../clusters/fake-cluster.ts';

const never = new AbortController().signal;

/** A step that raises an alarm that expires immediately. */
const alarm: PlannedStep = {
  text: 'fault alarm etcd1 --nospace --for 1ms',
  name: 'fault alarm etcd1 --nospace --for 1ms',
  line: 1,
  atMs: null,
  task: { type: 'fault', command: faultOf('alarm etcd1 --nospace --for 1ms'), order: [] },
  expect: { majority: null, minority: null, checks: [] },
};
const fault: FaultFacts = {
  id: 'f1',
  type: 'alarm',
  delayMs: null,
  command: 'alarm etcd1 --nospace --for 1ms',
  text: 'etcd1 has no space left',
  targets: ['etcd1'],
  links: [],
  injectedMs: 0,
  effectiveMs: 0,
  healsMs: 1,
};

/** Injects the alarm into a cluster that lacks the quorum to disarm the alarm until `healAll` is called. */
async function afterAlarm(healAll: () => Promise<Result<FaultReply, string>>): Promise<StepRunner> {
  const active = new Set<FaultFacts>();
  let healed = () => {};
  const isHealed = new Promise<void>((resolve) => {
    healed = resolve;
  });
  const run = {
    everybody: [],
    changed: () => new Promise(setImmediate),
    faults: {
      faults: () => [...active],
      execute: async ({ type }: { readonly type: string }) => {
        if (type !== 'heal') {
          active.add(fault);
          return ok({ text: `f1: ${fault.text}`, faults: [fault] });
        }
        const done = await healAll();
        if (done.ok) {
          active.clear();
          healed();
        }
        return done;
      },
    },
  };
  const context = {
    clock: historyClock,
    untilBaseline: async () => {},
    run,
    interrupted: never,
    faults: { healed: () => isHealed, timeline: { records: [] } },
    untilProbesDecide: async () => {},
  } as unknown as StepContext;
  const steps = new StepRunner(context, { begin: () => {}, end: () => {}, check: () => {} });
  await steps.carryOut([alarm]);
  expect(steps.results).toMatchObject([{ outcome: 'passed' }]);
  return steps;
}

describe('a fault that cannot be undone when it expires', () => {
  it('is healed together with the faults that keep other members down', async () => {
    const steps = await afterAlarm(async () => ok({ text: '', faults: [fault] }));
    expect(await steps.heal(never)).toEqual(ok(undefined));
  });

  it('is reported if it cannot be healed at all', async () => {
    const steps = await afterAlarm(async () => err('no leader'));
    expect(await steps.heal(never)).toEqual(err('no leader'));
  });

  it('does not delay an interruption of the run', async () => {
    const stopped = new AbortController();
    const steps = await afterAlarm(() => {
      stopped.abort();
      return new Promise(() => {});
    });
    expect(await steps.heal(stopped.signal)).toEqual(ok(undefined));
  });
});

it.each(['kill', 'restart'])(
  'warns of a fault that misses another fault that it was written to overlap, if %s is slow',
  async (slow) => {
    const clock = new ManualClock();
    const first = Promise.withResolvers<void>();
    const warnings: string[] = [];
    const step = (words: string) =>
      ({ ...alarm, text: words, task: { type: 'fault', command: faultOf(words), order: [] } }) as const;
    const execute = async ({ type }: FaultCommand) => {
      if (type === slow) {
        await clock.advance(1_000);
        first.resolve();
        await new Promise(setImmediate);
        await clock.advance(500);
      }
      return ok({ text: '', faults: [{ ...fault, id: type, injectedMs: clock.now() }] });
    };
    const context = {
      clock,
      interrupted: never,
      untilBaseline: async () => {},
      qualify: (_code: string, text: string) => warnings.push(text),
      run: { everybody: [], faults: { faults: () => [], execute } },
      faults: {
        timeline: { records: [] },
        healed: (id: string) => (id === 'pause' ? first.promise : new Promise(() => {})),
      },
    } as unknown as StepContext;
    const steps = new StepRunner(context, { begin: () => {}, end: () => {}, check: () => {} });
    await steps.carryOut([
      step('pause a --for 1s'),
      ...(slow === 'kill' ? [] : [step('restart c')]),
      { ...step('kill b'), atMs: 0 },
    ]);
    expect(warnings.at(-1)).toContain('`kill b` began 1.5 s late, when `pause a --for 1s`');
  },
);

describe('a fault whose target is chosen at run time', () => {
  const task = (words: readonly string[], order: readonly string[] = []) =>
    ({ ...alarm, task: { type: 'fault', command: faultOf(words.join(' ')), order } }) as const;

  /** Carries out the steps on two running members. Returns what happened, in order. */
  async function carriedOut(...steps: readonly PlannedStep[]): Promise<readonly string[]> {
    const done: string[] = [];
    const context = {
      interrupted: never,
      clock: historyClock,
      untilBaseline: async () => {},
      faults: { timeline: { records: [], active: [] } },
      untilRoles: async () => {
        done.push('leader');
        return ok(undefined);
      },
      run: {
        everybody: ['a', 'b'].map((name) => ({ status: () => ({ name, state: 'running', paused: false }) })),
        faults: {
          faults: () => [],
          execute: async (command: FaultCommand) => {
            done.push(formatFault(command));
            return ok({ text: '', faults: [] });
          },
        },
      },
    } as unknown as StepContext;
    await new StepRunner(context, { begin: () => {}, end: () => {}, check: () => {} }).carryOut(steps);
    return done;
  }

  it('avoids the target of a concurrent fault, unless there is no other member', async () => {
    const both = [task(['kill', 'random'], ['a', 'b']), task(['pause', 'random'], ['a', 'b'])];
    const parallel = (steps: readonly PlannedStep[]) => ({ ...alarm, task: { type: 'parallel', steps } }) as const;
    expect(await carriedOut(parallel(both))).toEqual(['kill a', 'pause b']);
    expect(await carriedOut(parallel([...both, ...both]))).toEqual(['kill a', 'pause b', 'kill a', 'pause a']);
    expect(await carriedOut(...both)).toEqual(['kill a', 'pause a']);
  });

  it('replaces `random` only where it is a target, and only while members remain', async () => {
    const steps = ['delay 5ms --link c>random,random>d,b=random', 'kill random-app'].map((line) =>
      task([line], ['b', 'a']),
    );
    expect(await carriedOut(...steps)).toEqual(["delay 5ms --link 'c>b,a>d,b=random'", 'kill random-app']);
  });

  it.each([['--majority'], ['--minority'], ['--isolate', 'leader']])(
    'waits for a leader if the fault needs a leader: partition %s',
    async (...words) => {
      expect(await carriedOut(task(['partition', ...words]))).toEqual(['leader', `partition ${words.join(' ')}`]);
    },
  );

  it('does not wait for a leader to resume the paused leader', async () => {
    expect(await carriedOut(task(['resume', 'leader']))).toEqual(['resume leader']);
  });
});

describe('an etcdctl step', () => {
  /** Carries out the step on two members. Returns what the step's process gets as ETCDCTL_ENDPOINTS. */
  async function endpointsOf(line: string): Promise<string | undefined> {
    const started: EnvironmentVariables[] = [];
    const log = '/dev/null';
    const program = { log, endedWithin: async () => ({ code: 0, signal: null }) };
    const context = {
      clock: historyClock,
      interrupted: never,
      run: new FakeCluster().run,
      faults: { timeline: { records: [] } },
      members: new Map(['http://a:1', 'http://b:2'].map((url) => [url, plainEndpoint(url)])),
      start: (_command: string, _name: string, env: EnvironmentVariables) => {
        started.push(env);
        return program;
      },
      end: async () => {},
    } as unknown as StepContext;
    const steps = new StepRunner(context, { begin: () => {}, end: () => {}, check: () => {} });
    await steps.carryOut([{ ...alarm, task: { type: 'etcdctl', line, withinMs: 1 } }]);
    expect(steps.results).toMatchObject([{ outcome: 'passed' }]);
    return started[0]?.['ETCDCTL_ENDPOINTS'];
  }

  it('can target one member, as a snapshot must, although etcdctl rejects a flag that duplicates a variable', async () => {
    expect(await endpointsOf('get --prefix ""')).toBe('http://a:1,http://b:2');
    expect(await endpointsOf('snapshot save a.db --endpoints http://b:2')).toBeUndefined();
    expect(await endpointsOf("'--endpoints=http://a:1' get x")).toBeUndefined();
  });
});
