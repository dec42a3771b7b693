/** Recognizes by their names and shapes the writes that accompany a request, and are not its purpose. Pure. */
import type { Write } from '../../faults/model/write.ts';

const nouns =
  'sessions?|caches?|logs?|audits?|metrics?|stats?|statistics|analytics|telemetry|visits|hits|page_?views|locks?|mutex|heartbeats?|rate_?limits?|throttles?|sequences?|seq|cursors?|checkpoints?|(?:stream|incremental)_pos(?:itions?)?';
/** Only the last noun says what a table holds: `session_bookings` has bookings. */
const tableName = new RegExp(
  `(?:^|_)(?:${nouns})(?:_?(?:entry|entries|items?|events?|records?|data|store|table|trail|lines?))?$|(?:audit|access|request|event|activity)logs?$|(?:auth|login)_sessions?_|cache_invalidation`,
);
/** Unlike `user_sessions`, a table such as `training_sessions` may hold what the action is about. */
const qualifiedSessions = /(?<!users?|auth|login|web|http|app|django|spring|flask|public)_sessions?$/;
const keyName = new RegExp(`(?:^|_)(?:${nouns}|sess|cached)(?:_|$)`);
const usageName =
  /(?:^|_)(?:last|current)_?(?:seen|log_?in|sign_in|used|active|activity|access|visit|request|ip)|^(?:views|hits|visits|(?:view|hit|visit|login|sign_in|request|access)s?_count)$/;
const modificationTime = /^(?:updated|modified)(?:_|$)/;
/** A timestamp such as `paid_at` or `deleted_at` is the state of its row. */
const stateTime =
  /(?:^|_)(?:paid|shipped|delivered|confirmed|verified|approved|accepted|redeemed|published|completed|closed|archived|deleted|discarded|cancell?ed|failed)(?:_|$)/;
const queryPath = /_(?:m?search|query|token|introspect|validate|verify|check|quote|lookup|traces|track)$/;
const jobLibraryKey = /^(?:rq|bull|celery|kombu|unacked|sidekiq|resque|asynq)(?:_|$)/;
const quantityName =
  /(?:^|_)(?:stock|inventory|qty|quantity|balance|amount|credit|total|count|counter|available|remaining|reserved|sold|left|seat|point|quota)s?(?:_|$)/;
const queueName = /outbox|queue|(?:^|_)(?:jobs?|pending)(?:_|$)/;

/** Returns why a write is bookkeeping, or null. `isDeferred`: a worker makes it. */
export function bookkeepingReason(write: Write, isDeferred: boolean): string | null {
  const { store, verb, columns = [] } = write;
  const name = snakeCase(write.target);
  const assigned = columns.map(snakeCase).filter((column) => !modificationTime.test(column));
  if (write.expires) return 'expires';
  if (usageName.test(name) || (assigned.length > 0 && assigned.every((column) => usageName.test(column))))
    return 'records usage';
  if (write.isTouch && !assigned.some((column) => stateTime.test(column))) return 'sets only timestamps';
  if (verb === 'insert' && write.actionIds?.length && qualifiedSessions.test(name)) return null;
  const pattern = store === 'sql' || store === 'http' ? tableName : keyName;
  if (pattern.test(name)) return 'named like bookkeeping, and not in atomic.require';
  if (store === 'http' && queryPath.test(name)) return 'named like a query';
  const isJobState = store === 'redis' && jobLibraryKey.test(name) && (isDeferred || verb !== 'insert');
  return isJobState ? 'state of a job library' : null;
}

export function isNamedLikeQueue({ target }: Write): boolean {
  return queueName.test(snakeCase(target));
}

export function isNamedLikeQuantity({ target, columns = [] }: Write): boolean {
  return [target, ...columns].some((name) => quantityName.test(snakeCase(name)));
}

function snakeCase(name: string): string {
  return (name.replace(/([a-z])([A-Z])/g, '$1_$2').match(/[a-z\d]+/gi) ?? []).join('_').toLowerCase();
}
