/** The proxy's client of the cluster: its settings, and how it follows the members. */
import { X509Certificate } from 'node:crypto';
import { pause } from '../../base/async/pause.ts';
import { readBytes } from '../../base/files/text-file.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { errorText } from '../../etcd/client/call-failure.ts';
import { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { reconnectDelayMs } from '../../etcd/client/retry.ts';
import { tlsSettingsOf } from '../../etcd/client/tls-flags.ts';
import type { Logger } from '../log/logger.ts';
import type { GrpcProxyFlags } from './commands.ts';

/** A member that is back is used again after this time at the latest. */
const reconnectMsMax = 1_000;
/** etcd ends the connections of clients that ping too often. gRPC therefore never waits less than this. */
const keepAliveMsMin = 10_000;
const syncTimeoutMs = 5_000;

/** Returns a client that connects at its first call. */
export function openCluster(
  endpoints: readonly string[],
  flags: GrpcProxyFlags,
  logger: Logger,
): Result<EtcdClient, string> {
  const { cert, key, cacert } = flags;
  const isVerified = !flags['insecure-skip-tls-verify'];
  const tls = tlsSettingsOf({ cert, key, cacert, serverName: '', isPlain: true, isVerified });
  if (!tls.ok) return tls;
  // Members would take that name for the user of every client that has not logged in.
  const [, commonName] = (cert === '' ? null : /^CN=(.+)$/m.exec(new X509Certificate(readBytes(cert)).subject)) ?? [];
  if (commonName !== undefined) return err(`cert has non empty Common Name (${commonName}): ${cert}`);
  if (!isVerified) logger.warn("--insecure-skip-tls-verify was given: the members' certificates are not checked");
  const keepAlive = {
    timeMs: Math.max(keepAliveMsMin, flags['dial-keepalive-time'].ms),
    timeoutMs: flags['dial-keepalive-timeout'].ms > 0 ? flags['dial-keepalive-timeout'].ms : 20_000,
    withoutCalls: flags['permit-without-stream'],
  };
  return ok(
    new EtcdClient({
      endpoints,
      tls: tls.value,
      keepAlive: flags['dial-keepalive-time'].ms > 0 ? keepAlive : null,
      reconnectDelayMs: (failures, random) => Math.min(reconnectMsMax, reconnectDelayMs(failures, random) / 10),
      ...(flags['max-send-bytes'] > 0 && { sendBytesMax: flags['max-send-bytes'] }),
      ...(flags['max-recv-bytes'] > 0 && { receiveBytesMax: flags['max-recv-bytes'] }),
      onFailedAttempt: ({ path, attempt, failure }) =>
        logger.debug('a call to a member has failed', { method: path, attempt, error: errorText(failure) }),
    }),
  );
}

/** Replaces the client's endpoints with those of the voting members, again and again until the client is closed. */
export async function followMembers(client: EtcdClient, intervalMs: number, logger: Logger): Promise<void> {
  for (await pause(intervalMs, client.closed); !client.closed.aborted; await pause(intervalMs, client.closed)) {
    const list = await client.call(
      '/etcdserverpb.Cluster/MemberList',
      { linearizable: true },
      { timeoutMs: syncTimeoutMs },
    );
    if (!list.ok) {
      logger.warn('Auto sync endpoints failed.', { error: errorText(list.error) });
      continue;
    }
    const endpoints = list.value.members.flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls));
    if (endpoints.length > 0 && client.setEndpoints(endpoints))
      logger.info('set etcd endpoints by autoSync', { endpoints });
  }
}
