/**
 * Answers /health, /livez and /readyz (etcd server/etcdserver/api/etcdhttp/health.go). The checks need no time-out of their own: a
 * linearizable read fails by itself if no quorum confirms it in time.
 */
import { rpcErrors } from '../../etcd/grpc/status.ts';
import { alarmMember, alarmType } from '../../etcd/proto/etcdserverpb-maintenance.ts';
import { printText } from '../../etcd/proto/text.ts';
import type { MemberApi } from '../member/api.ts';
import { errorAnswer, type HttpAnswer, type HttpQuestion, onlyGet, textAnswer } from './answer.ts';

/** The part of the member that the endpoints use. */
export type HealthSource = Pick<MemberApi, 'alarms' | 'leaderId' | 'isLearner' | 'isLogStalled' | 'linearizableRead'>;

/** A process that has no member yet, because it waits for others to found a cluster with. */
export const unfounded: HealthSource = {
  alarms: () => [],
  leaderId: () => 0n,
  isLearner: () => false,
  isLogStalled: () => false,
  linearizableRead: (done) => done(rpcErrors.noLeader),
};

/** Takes the log lines of the HTTP pages. */
export interface PageLog {
  warn(message: string, fields?: Readonly<Record<string, string | number>>): void;
  error(message: string, fields?: Readonly<Record<string, string | number>>): void;
}

/** Counts results in etcd_server_health_{success,failures} and etcd_server_healthcheck{,s_total}. Failures also go to `logger`. */
export interface HealthCounters {
  readonly logger: PageLog;
  health(healthy: boolean): void;
  check(type: CheckType, name: string, healthy: boolean): void;
}

export type CheckType = 'livez' | 'readyz';

type Done = (answer: HttpAnswer) => void;

/** The names of alarms that users see, by type. */
export const alarmNames: Readonly<Record<number, string>> = {
  [alarmType.noSpace]: 'NOSPACE',
  [alarmType.corrupt]: 'CORRUPT',
};

/** Answers GET /health. It checks alarms, then that there is a leader, then a linearizable read; `serializable=true` skips the last two. */
export function answerHealth(source: HealthSource, counters: HealthCounters, question: HttpQuestion, done: Done): void {
  const { logger } = counters;
  if (question.method !== 'GET') {
    logger.warn('/health error', { 'status-code': 405 });
    done(onlyGet);
    return;
  }
  const finish = (reason: string | null): void => {
    counters.health(reason === null);
    const body = JSON.stringify({ health: String(reason === null), reason: reason ?? '' });
    if (reason !== null) {
      logger.warn('/health error', { output: body, 'status-code': 503 });
      done(errorAnswer(503, body));
    } else done({ status: 200, headers: { 'Content-Type': 'text/plain; charset=utf-8' }, body });
  };
  const excluded = new Set(question.query.getAll('exclude'));
  const alarm = source.alarms().find((one) => !excluded.has(alarmNames[one.alarm] ?? String(one.alarm)));
  if (alarm !== undefined) {
    logger.warn('serving /health false due to an alarm', { alarm: printText(alarmMember, alarm) });
    finish(`ALARM ${alarmNames[alarm.alarm] ?? 'UNKNOWN'}`);
  } else if (question.query.get('serializable') === 'true') finish(null);
  else if (source.leaderId() === 0n) {
    logger.warn('serving /health false; no leader');
    finish('RAFT NO LEADER');
  } else {
    linearizableRead(source, (error) => {
      if (error !== null) logger.warn('serving /health false; Range fails', { error });
      finish(error === null ? null : `RANGE ERROR:${error}`);
    });
  }
}

/** A check calls `done` with the reason of its failure, or with null if it passed. */
type Check = (source: HealthSource, done: (failure: string | null) => void) => void;

/** A read from the local store. It always succeeds while the member runs. */
const serializableRead: Check = (_source, done) => done(null);

/** etcd's read waits for a slow disk for about this long before it times out. */
const stallMaxMs = 5_000;

const linearizableRead: Check = (source, done) => {
  if (source.isLogStalled(stallMaxMs)) done('etcdserver: WAL write is stalled');
  else source.linearizableRead((error) => done(error?.message ?? null));
};

const dataCorruption: Check = (source, done) =>
  done(source.alarms().some(({ alarm }) => alarm === alarmType.corrupt) ? 'alarm activated: CORRUPT' : null);

const nonLearner: Check = (source, done) => done(source.isLearner() ? 'not supported for learner' : null);

const checks: Readonly<Record<CheckType, ReadonlyMap<string, Check>>> = {
  livez: new Map([['serializable_read', serializableRead]]),
  readyz: new Map([
    ['data_corruption', dataCorruption],
    ['serializable_read', serializableRead],
    ['linearizable_read', linearizableRead],
    ['non_learner', nonLearner],
  ]),
};

/** Answers /livez, /readyz and their single checks. Returns null for any other path. An unknown check in `exclude` is ignored. */
export function answerChecks(
  source: HealthSource,
  counters: HealthCounters,
  question: HttpQuestion,
): ((done: Done) => void) | null {
  const [, type, name, ...rest] = question.path.split('/');
  if ((type !== 'livez' && type !== 'readyz') || rest.length > 0) return null;
  if (name !== undefined && !checks[type].has(name)) return null;
  if (question.method !== 'GET') {
    counters.logger.warn('Health request error', { path: question.path, 'status-code': 405 });
    return (done) => done(onlyGet);
  }
  const excluded = new Set(question.query.getAll('exclude'));
  const chosen = [...checks[type]].filter(([one]) => (name === undefined ? !excluded.has(one) : one === name));
  return (done) => runChecks(source, counters, question, type, chosen, done);
}

function runChecks(
  source: HealthSource,
  counters: HealthCounters,
  { path, query }: HttpQuestion,
  type: CheckType,
  chosen: readonly (readonly [name: string, check: Check])[],
  done: Done,
): void {
  let report = '';
  let healthy = true;
  const run = (at: number): void => {
    const next = chosen[at];
    if (next === undefined) {
      // etcd's answer ends with two newlines here, because http.Error adds one to the report.
      if (!healthy) {
        counters.logger.error('Health check error', { path, reason: report, 'status-code': 503 });
        done(errorAnswer(503, report));
      } else done(textAnswer(query.has('verbose') ? `${report}ok\n` : 'ok\n'));
      return;
    }
    const [name, check] = next;
    check(source, (failure) => {
      counters.check(type, name, failure === null);
      report += failure === null ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`;
      healthy &&= failure === null;
      run(at + 1);
    });
  };
  run(0);
}
