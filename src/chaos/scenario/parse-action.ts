/** Turns a valid entry of `actions` into its plan. */
import { invariant } from '../../base/assert.ts';
import { durationMs } from '../../supervisor/config/value-schemas.ts';
import type { RawAction } from './action-schema.ts';
import { type Answers, mergedAnswers } from './answers.ts';
import { scenarioChecks } from './parse-probes.ts';
import type { ActionPlan } from './scenario.ts';

export function actionOf(name: string, raw: RawAction): ActionPlan {
  const { http, headers, body = '', status, timeout = http === undefined ? '1m' : '10s', settleWithin = '10s' } = raw;
  const [url, method = 'GET'] = http?.split(/ +/).reverse() ?? [];
  const [check] = scenarioChecks({ ...raw, http: url });
  invariant(check !== undefined, 'an action has http or command');
  const content =
    typeof body === 'string'
      ? { request: { method, body } }
      : {
          request: { method, body: JSON.stringify(body) },
          headers: { 'Content-Type': 'application/json', ...headers },
        };
  return {
    name,
    check: check.type === 'http' ? { ...check, ...content } : check,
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
