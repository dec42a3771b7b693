/**
 * The only place where the judge of a search reads names. They give default answers, so that a correct application with a cache or a
 * log passes without questions. Add no name: a user who disagrees answers instead. Pure.
 */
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
const readPath = /^POST .*\/(?:m?search|introspect)$/;
const queryPath = /_(?:m?search|query|token|introspect|validate|verify|check|quote|lookup|traces|track)$/;
const jobLibraryKey = /^(?:rq|bull|celery|kombu|unacked|sidekiq|resque|asynq)(?:_|$)/;
const queueName = /outbox|queue|(?:^|_)(?:jobs?|pending)(?:_|$)/;

/**
 * - `bookkeeping` may be lost, may be repeated and may remain. It is required if its failure fails the action.
 * - `session` has these answers even then, because a framework saves it after the application's commit.
 * - `read` is a POST request that is taken to write nothing.
 * - `queue` holds jobs, so a difference that it may explain is a question.
 */
export type Role = 'bookkeeping' | 'session' | 'read' | 'queue';

/** `isDeferred`: a worker makes the write. */
export type RoleOf = (write: Write, isDeferred: boolean) => Role | null;

export const roleByName: RoleOf = ({ store, target, verb, columns = [], actionIds = [], ambiguity }, isDeferred) => {
  if (verb === 'opaque' || ambiguity === 'operation') return null;
  if (store === 'http' && readPath.test(target)) return 'read';
  const name = snakeCase(target);
  const hasId = actionIds.length > 0;
  const isUsage = (column: string): boolean => usageName.test(column) || modificationTime.test(column);
  if (verb === 'insert' && hasId && qualifiedSessions.test(name)) return null;
  if (/(?:^|_)sessions?$/.test(name) && !hasId && !qualifiedSessions.test(name)) return 'session';
  const isBookkeeping =
    usageName.test(name) ||
    (columns.length > 0 && !(verb === 'put' && hasId) && columns.map(snakeCase).every(isUsage)) ||
    (store === 'sql' || store === 'http' ? tableName : keyName).test(name) ||
    (store === 'http' && queryPath.test(name)) ||
    (store === 'redis' && jobLibraryKey.test(name) && (isDeferred || verb !== 'insert'));
  if (isBookkeeping) return 'bookkeeping';
  return queueName.test(name) ? 'queue' : null;
};

/** Whether the name of its table or key has a word for a queue, or begins like the keys of a job library. */
export function isNamedLikeQueue({ store, target }: Write): boolean {
  const name = snakeCase(target);
  return store === 'redis'
    ? jobLibraryKey.test(name) || queueName.test(name)
    : queueName.test(name) && !tableName.test(name);
}

export function isIncidental(role: Role | null): boolean {
  return role !== null && role !== 'queue';
}

function snakeCase(name: string): string {
  return (name.replace(/([a-z])([A-Z])/g, '$1_$2').match(/[a-z\d]+/gi) ?? []).join('_').toLowerCase();
}
