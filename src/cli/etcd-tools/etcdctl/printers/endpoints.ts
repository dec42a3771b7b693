/** Prints what etcdctl has asked of each endpoint. Pure. */
import { goQuote } from '../../../../base/go/quote.ts';
import { humanBytes } from '../../../../base/text/human-bytes.ts';
import {
  type HashKvResponse,
  hashKvResponse,
  type StatusResponse,
  statusResponse,
} from '../../../../etcd/proto/etcdserverpb-maintenance.ts';
import { goJsonString } from '../../../../server/cluster/json.ts';
import { exitCode, Failure } from '../../cobra/failure.ts';
import { tableText } from '../../cobra/table.ts';
import type { Style } from './answer-printer.ts';
import { headerText, line } from './fields.ts';
import { messageJson, object } from './json.ts';

export interface EndpointHealth {
  readonly endpoint: string;
  readonly isHealthy: boolean;
  /** How long the answer took, as Go prints it. '' if there was none. */
  readonly took: string;
  readonly error: string;
}

export interface EndpointStatus {
  readonly endpoint: string;
  readonly status: StatusResponse;
}

export interface EndpointHash {
  readonly endpoint: string;
  readonly hash: HashKvResponse;
}

/** What goes to standard output and to standard error. */
export interface Output {
  readonly printed: string;
  readonly complaints: string;
}

export function healthOutput(format: string, list: readonly EndpointHealth[], style: Style): Output {
  if (format !== 'simple') return { printed: healthText(format, list, style), complaints: '' };
  const healthy = list.filter(({ error }) => error === '');
  const sick = list.filter(({ error }) => error !== '');
  return {
    printed: healthy
      .map(({ endpoint, took }) => `${endpoint} is healthy: successfully committed proposal: took = ${took}\n`)
      .join(''),
    complaints: sick
      .map(({ endpoint, error }) => `${endpoint} is unhealthy: failed to commit proposal: ${error}\n`)
      .join(''),
  };
}

function healthText(format: string, list: readonly EndpointHealth[], style: Style): string {
  switch (format) {
    case 'table':
      return tableText(
        ['endpoint', 'health', 'took', 'error'],
        list.map(({ endpoint, isHealthy, took, error }) => [endpoint, String(isHealthy), took, error]),
        style.release,
      );
    case 'json':
      return jsonList(
        list.map(({ endpoint, isHealthy, took, error }) =>
          object([
            ['endpoint', goJsonString(endpoint)],
            ['health', isHealthy],
            ['took', goJsonString(took)],
            ...(error === '' ? [] : [['error', goJsonString(error)] as const]),
          ]),
        ),
      );
    case 'fields':
      return list
        .map(
          ({ endpoint, isHealthy, took, error }) =>
            `${line('Endpoint', goQuote(endpoint))}${line('Health', isHealthy)}${line('Took', took)}${line('Error', error)}\n`,
        )
        .join('');
    default:
      return unsupported(format);
  }
}

const statusHeader = [
  'endpoint',
  'ID',
  'version',
  'storage version',
  'db size',
  'in use',
  'percentage not in use',
  'quota',
  'is leader',
  'is learner',
  'raft term',
  'raft index',
  'raft applied index',
  'errors',
  'downgrade target version',
  'downgrade enabled',
];

export function statusText(format: string, list: readonly EndpointStatus[], style: Style): string {
  const rows = list.map(statusRow);
  switch (format) {
    case 'simple':
      return rows.map((row) => `${row.join(', ')}\n`).join('');
    case 'table':
      return tableText(statusHeader, rows, style.release);
    case 'json':
      return jsonList(
        list.map(({ endpoint, status }) =>
          object([
            ['Endpoint', goJsonString(endpoint)],
            ['Status', messageJson(statusResponse, status)],
          ]),
        ),
      );
    case 'fields':
      return list.map((one) => `${statusFields(one, style)}\n`).join('');
    default:
      return unsupported(format);
  }
}

function statusRow({ endpoint, status }: EndpointStatus): readonly string[] {
  const { header, dbSize, dbSizeInUse, downgradeInfo } = status;
  const memberId = header?.memberId ?? 0n;
  return [
    endpoint,
    memberId.toString(16),
    status.version,
    status.storageVersion,
    humanBytes(dbSize),
    humanBytes(dbSizeInUse),
    `${dbSize === 0 ? 0 : 100 - Math.trunc((dbSizeInUse * 100) / dbSize)}%`,
    humanBytes(status.dbSizeQuota),
    String(status.leader === memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(', '),
    downgradeInfo?.targetVersion ?? '',
    String(downgradeInfo?.enabled ?? false),
  ];
}

function statusFields({ endpoint, status }: EndpointStatus, style: Style): string {
  return (
    headerText(status.header, style) +
    line('Version', goQuote(status.version)) +
    line('StorageVersion', goQuote(status.storageVersion)) +
    line('DBSize', status.dbSize) +
    line('DBSizeInUse', status.dbSizeInUse) +
    (style.release.printsQuotaField ? line('DBSizeQuota', status.dbSizeQuota) : '') +
    line('Leader', status.leader) +
    line('IsLearner', status.isLearner) +
    line('RaftIndex', status.raftIndex) +
    (style.release.printsQuotaField ? '' : line('RaftTerm', status.raftTerm)) +
    line('RaftAppliedIndex', status.raftAppliedIndex) +
    line('Errors', `[${status.errors.join(' ')}]`) +
    line('Endpoint', goQuote(endpoint)) +
    line('DowngradeTargetVersion', goQuote(status.downgradeInfo?.targetVersion ?? '')) +
    line('DowngradeEnabled', status.downgradeInfo?.enabled ?? false)
  );
}

export function hashText(format: string, list: readonly EndpointHash[], style: Style): string {
  const rows = list.map(({ endpoint, hash }) => [endpoint, String(hash.hash), String(hash.hashRevision)]);
  switch (format) {
    case 'simple':
      return rows.map((row) => `${row.join(', ')}\n`).join('');
    case 'table':
      return tableText(['endpoint', 'hash', 'hash_revision'], rows, style.release);
    case 'json':
      return jsonList(
        list.map(({ endpoint, hash }) =>
          object([
            ['Endpoint', goJsonString(endpoint)],
            ['HashKV', messageJson(hashKvResponse, hash)],
          ]),
        ),
      );
    case 'fields':
      return list
        .map(
          ({ endpoint, hash }) =>
            `${headerText(hash.header, style)}${line('Endpoint', goQuote(endpoint))}${line('Hash', hash.hash)}${line('HashRevision', hash.hashRevision)}\n`,
        )
        .join('');
    default:
      return unsupported(format);
  }
}

/** Go prints a list that was never filled as null. */
function jsonList(items: readonly string[]): string {
  return items.length === 0 ? 'null\n' : `[${items.join(',')}]\n`;
}

function unsupported(format: string): never {
  throw new Failure(exitCode.badFeature, `${format} not supported as output format`);
}
