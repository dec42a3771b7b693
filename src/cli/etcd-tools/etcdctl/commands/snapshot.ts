/** `etcdctl snapshot save` */
import { open, rename, rm } from 'node:fs/promises';
import { errnoText } from '../../../../base/go/errno.ts';
import { Duration } from '../../../../base/text/duration.ts';
import { humanBytes } from '../../../../base/text/human-bytes.ts';
import { errorText, statusText } from '../../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../../etcd/client/etcd-client.ts';
import { ServerStream } from '../../../../etcd/client/server-stream.ts';
import { exitCode, Failure, onlyArgument } from '../../cobra/failure.ts';
import { Log } from '../../cobra/log.ts';
import type { Session } from '../session.ts';

/** The size of the SHA-256 at the end, after whole sectors. */
const hashBytes = 32;
const sectorBytes = 512;

interface Saved {
  readonly bytes: number;
  /** The storage version, or '' before etcd 3.6. */
  readonly version: string;
}

export async function saveSnapshot(session: Session, args: readonly string[]): Promise<void> {
  const path = onlyArgument(args, 'snapshot save expects one argument <filename>');
  const { endpoints, hasTimeout } = await session.settings();
  if (endpoints.length !== 1)
    throw failed(`snapshot must be requested to one selected node, not multiple [${endpoints.join(' ')}]`);
  const client = await session.connect({}, 'client').catch((error: unknown) => {
    throw error instanceof Failure ? failed(error.message) : error;
  });
  const log = new Log(session.host, 'json', 'etcdctl/commands/snapshot.ts');
  const part = `${path}.part`;
  const file = await open(part, 'w', 0o600).catch((error: unknown) => {
    throw failed(`could not open ${part} (open ${part}: ${errnoText(error)})`);
  });
  const fail = (attempt: string) => (error: unknown) => {
    throw failed(`${attempt} ${part}: ${errnoText(error)}`);
  };
  try {
    log.info('created temporary db file', { path: part });
    const startMs = performance.now();
    log.info('fetching snapshot', { endpoint: endpoints[0] ?? '' });
    const timeoutMs = hasTimeout ? (await session.limit()).timeoutMs : null;
    const { bytes, version } = await download(client, timeoutMs, (blob) =>
      file.appendFile(blob).catch(fail('could not write snapshot: write')),
    );
    if (bytes % sectorBytes !== hashBytes) throw failed(`sha256 checksum not found [bytes: ${bytes}]`);
    await file.sync().catch(fail('could not fsync snapshot: sync'));
    await file.close().catch(fail('could not close file descriptor: close'));
    log.info('fetched snapshot', {
      endpoint: endpoints[0] ?? '',
      size: humanBytes(bytes),
      took: Duration.fromMs(performance.now() - startMs),
      'etcd-version': version,
    });
    await rename(part, path).catch((error: unknown) => {
      throw failed(`could not rename ${part} to ${path} (rename ${part} ${path}: ${errnoText(error)})`);
    });
    log.info('saved', { path });
    session.host.print(`Snapshot saved at ${path}\n${version === '' ? '' : `Server version ${version}\n`}`);
  } finally {
    await file.close().catch(() => undefined); // open only after a failure, which is reported
    await rm(part, { force: true });
  }
}

async function download(
  client: EtcdClient,
  timeoutMs: number | null | undefined,
  write: (blob: Uint8Array) => Promise<void>,
): Promise<Saved> {
  const stream = new ServerStream(client, '/etcdserverpb.Maintenance/Snapshot', {}, { timeoutMs: timeoutMs ?? null });
  let [bytes, version] = [0, ''];
  for await (const { blob, version: told } of stream) {
    await write(blob);
    bytes += blob.length;
    version ||= told;
  }
  if (stream.failure === null) return { bytes, version };
  const { failure } = stream;
  if (bytes > 0) throw failed(`could not write snapshot: ${statusText(failure)}`);
  throw failed(failure.origin === 'caller' ? errorText(failure) : statusText(failure));
}

function failed(message: string): Failure {
  return new Failure(exitCode.interrupted, message);
}
