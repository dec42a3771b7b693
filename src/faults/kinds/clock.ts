/** Makes the clock of a bundled member jump, jump back and forth, or drift. */
import { numberFrom, object, where } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import type { AdminClockRule } from '../../etcd/admin-protocol.ts';
import { alike, type CommandOn, defineEtcdFault, type Plan, planOn } from '../model/kind.ts';
import type { FaultTools, Outcome } from '../model/tools.ts';
import {
  flagValue,
  flagWords,
  formatMs,
  formatShare,
  oneFlagOf,
  only,
  signedMilliseconds,
  targetField,
} from '../model/words.ts';

interface ClockCommand extends CommandOn<'clock'> {
  readonly rule: AdminClockRule;
}

const jumpMaxMs = 10 * 365 * 24 * 3_600_000;
/** How much too fast or slow a clock can be. */
const driftMax = 0.9;
const jumpField = numberFrom(-jumpMaxMs, jumpMaxMs);

export const clock = defineEtcdFault<ClockCommand>({
  type: 'clock',
  usage: 'clock NAME FLAG',
  summary: "Change a member's clock",
  example: 'clock leader --jump 1h',
  operands: 'targets',
  takesAll: true,
  flags: {
    jump: { takes: 'value', valueName: 'TIME', summary: 'The clock is ahead, or behind (-1h)' },
    strobe: { takes: 'value', valueName: 'TIME', summary: 'The clock jumps back and forth by this much' },
    drift: { takes: 'value', valueName: 'PERCENT', summary: 'The clock runs too fast, or too slow (-10%)' },
  },
  lasts: true,
  fields: {
    target: targetField,
    rule: where(
      object({ jumpMs: jumpField, strobeMs: jumpField, rate: numberFrom(1 - driftMax, 1 + driftMax) }),
      ({ jumpMs, strobeMs, rate }) => [jumpMs !== 0, strobeMs !== 0, rate !== 1].filter((is) => is).length === 1,
      'exactly one of jumpMs, strobeMs and rate to be changed',
    ),
  },
  parse(words) {
    const target = only(words.operands, 'member name, as in clock --jump 1h leader');
    if (!target.ok) return target;
    const missing = 'missing flag: expected --jump 1h, --strobe 1h or --drift 10%';
    const what = oneFlagOf(words, ['jump', 'strobe', 'drift'], missing);
    if (!what.ok) return what;
    const value = flagValue(words, what.value) ?? '';
    if (what.value === 'drift') {
      const [, digits] = /^([+-]?\d{1,2}(?:\.\d{1,4})?)%?$/.exec(value) ?? [];
      const drift = Number(digits) / 100;
      return Math.abs(drift) > 0 && Math.abs(drift) <= driftMax
        ? ok(commandOn(target.value, { rate: 1 + drift }))
        : err(`--drift ${value}: expected a percentage such as 10% or -10%, of ${driftMax * 100}% at most`);
    }
    const ms = signedMilliseconds(value);
    return ms === null || ms === 0 || Math.abs(ms) > jumpMaxMs
      ? err(`--${what.value} ${value}: expected an offset such as 1h or -1h, of ten years at most`)
      : ok(commandOn(target.value, what.value === 'jump' ? { jumpMs: ms } : { strobeMs: ms }));
  },
  format: ({ target, rule: { jumpMs, strobeMs, rate } }) => [
    ...flagWords({
      jump: jumpMs !== 0 && formatMs(jumpMs),
      strobe: strobeMs !== 0 && formatMs(strobeMs),
      drift: rate !== 1 && formatShare(rate - 1),
    }),
    target,
  ],
  memberOffers: (target) => [
    [`Clock of ${target}: an hour ahead`, commandOn(target, { jumpMs: 3_600_000 })],
    [`Clock of ${target}: an hour behind`, commandOn(target, { jumpMs: -3_600_000 })],
    [`Clock of ${target}: jumping back and forth`, commandOn(target, { strobeMs: 3_600_000 })],
    [`Clock of ${target}: 10 % too fast`, commandOn(target, { rate: 1.1 })],
  ],
  harm: () => 'none',
  requires: ['bundled'],
  plan(command, resolver) {
    const found = resolver.member(command.target);
    if (!found.ok) return found;
    const { name } = found.value;
    return ok(planOn(name, command, `the clock of ${name} ${describe(command.rule)}`));
  },
  isTiedToEtcd: true,
  async watch({ command }, { members }) {
    const aheadMs = async () => {
      const status = await members.status(command.target);
      return status === null ? null : status.clockMs - status.atMs;
    };
    const beforeMs = (await aheadMs()) ?? 0;
    return async () => {
      const nowMs = await aheadMs();
      return nowMs !== null && hasMoved(command.rule, nowMs - beforeMs);
    };
  },
  apply: setClock,
  lift: setClock,
});

function commandOn(target: string, rule: Partial<AdminClockRule>): ClockCommand {
  return { type: 'clock', target, rule: { jumpMs: 0, strobeMs: 0, rate: 1, ...rule } };
}

function describe({ jumpMs, strobeMs, rate }: AdminClockRule): string {
  if (rate !== 1) return `is ${formatShare(Math.abs(rate - 1))} too ${rate < 1 ? 'slow' : 'fast'}`;
  if (strobeMs !== 0) return `jumps by ${formatMs(Math.abs(strobeMs))} back and forth`;
  return `is ${formatMs(Math.abs(jumpMs))} ${jumpMs < 0 ? 'behind' : 'ahead'}`;
}

/** Whether a clock that has gained this much follows the rule. */
function hasMoved({ jumpMs, strobeMs, rate }: AdminClockRule, gainedMs: number): boolean {
  const wantedMs = jumpMs + strobeMs;
  if (wantedMs === 0) return Math.sign(gainedMs) === Math.sign(rate - 1);
  return Math.sign(gainedMs) === Math.sign(wantedMs) && Math.abs(gainedMs) >= Math.abs(wantedMs) / 2;
}

/** Combines the active faults of the clock. Jumps add up, and rates multiply. */
function setClock(plan: Plan<ClockCommand>, { members }: FaultTools, active: readonly Plan[]): Promise<Outcome> {
  const rules = alike(plan, active).map(({ rule }) => rule);
  const together = (a: AdminClockRule, b: AdminClockRule) => ({
    jumpMs: a.jumpMs + b.jumpMs,
    strobeMs: a.strobeMs + b.strobeMs,
    rate: a.rate * b.rate,
  });
  return members.setClock(plan.command.target, rules.length === 0 ? null : rules.reduce(together));
}
