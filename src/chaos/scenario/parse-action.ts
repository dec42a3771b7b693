/** Turns a valid entry of `actions` into its plan. */
import { invariant } from '../../base/assert.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import type { RawAction } from './action-schema.ts';
import { type Answers, mergedAnswers } from './answers.ts';
import { requestChecks } from './parse-probes.ts';
import type { ActionPlan } from './scenario.ts';

export const settleWithinDefault = '10s';

export function actionOf(name: string, raw: RawAction): ActionPlan {
  const { http, status, timeout = http === undefined ? '1m' : '10s', settleWithin = settleWithinDefault } = raw;
  const [check] = requestChecks(raw);
  invariant(check !== undefined, 'an action has http or command');
  return {
    name,
    check,
    hasStatus: status !== undefined,
    timeoutMs: durationMs(timeout),
    settleWithinMs: durationMs(settleWithin),
    prepare: raw.prepare ?? null,
    atomic: atomicOf(raw.atomic),
  };
}

function atomicOf(raw: RawAction['atomic'] = false): Answers | null {
  if (raw === false) return null;
  return mergedAnswers(raw === true ? {} : raw);
}
