/** Locks the data directory of a process, opens the log and the database in it, and logs what it finds there. */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { unreachable } from '../base/assert.ts';
import { pathErrorText } from '../base/go/errno.ts';
import type { Disk } from '../base/ports.ts';
import { err, ok, type Result } from '../base/result.ts';
import { formatId } from './cluster/ids.ts';
import type { EtcdConfig } from './config/config.ts';
import { startFields } from './config/describe.ts';
import type { Logger } from './log/logger.ts';
import { openMember } from './member/open.ts';
import type { OpenedMember } from './member/opened-member.ts';
import { walFolder } from './member/paths.ts';
import type { BootstrapPeers } from './member/peers.ts';
import { backendHook, walHooks } from './metric-hooks.ts';
import type { ServerContext } from './server-context.ts';
import type { Backend } from './storage/backend/backend.ts';
import { openBackend, pageSumsPath, type SumsNews } from './storage/backend/open.ts';
import { lockDirectory, lockFile } from './storage/directory-lock.ts';
import { nodeDisk } from './storage/node-disk.ts';
import { withoutSync } from './storage/unsynced-disk.ts';
import { walExists } from './storage/wal/read.ts';

/** Returns whether the directory already holds a member's log. */
export function hasLog(config: EtcdConfig): Promise<boolean> {
  return walExists(nodeDisk, walFolder(config));
}

/** Keeps other processes out of the data directory and the --wal-dir, and creates them if necessary. Returns what ends the locks. */
export async function lockData(config: EtcdConfig): Promise<Result<() => Promise<void>, string>> {
  const data = await makeAndLock(join(config.dataDir, 'member'), 'data directory');
  if (!data.ok || config.walDir === '') return data;
  const log = await makeAndLock(config.walDir, '--wal-dir');
  if (!log.ok) {
    await data.value();
    return log;
  }
  return ok(async () => {
    await log.value();
    await data.value();
  });
}

async function makeAndLock(folder: string, purpose: string): Promise<Result<() => Promise<void>, string>> {
  try {
    await nodeDisk.makeDirectory(folder);
  } catch (error) {
    return err(`cannot access ${purpose}: ${pathErrorText(error)}`);
  }
  const lock = await lockDirectory(folder);
  return lock.ok ? lock : err(lock.error.message);
}

/** Opens what the member left there, or founds its part of a cluster. The caller must close the log and the database. */
export async function openData(context: ServerContext, peers: BootstrapPeers): Promise<Result<OpenedMember, string>> {
  const { config, metrics, admin } = context;
  const logger = context.logger.at('data-directory.ts');
  const memberInitialized = await hasLog(config);
  logger.info(memberInitialized ? 'server has already been initialized' : 'Initialize and start etcd server', {
    'data-dir': config.dataDir,
    'dir-type': memberInitialized ? 'member' : 'empty',
  });
  const processors = availableParallelism();
  logger.info('starting an etcd server', startFields(config, { memberInitialized, processors }));
  const from = {
    disk: diskOf(context),
    openDatabase: (path: string) => openDatabase(context, path),
    turn,
  };
  const hooks = walHooks(metrics.etcd, logger);
  const data = await openMember(config, from, logger, admin?.walHooks(hooks) ?? hooks, peers);
  if (!data.ok) {
    logger.error('bootstrap failed', { error: data.error });
    return data;
  }
  const { clusterId, memberId, restarted, hardState } = data.value;
  const ids = { 'cluster-id': formatId(clusterId), 'local-member-id': formatId(memberId) };
  if (restarted) logger.info('restarting local member', { ...ids, 'commit-index': hardState.commit });
  else logger.info('starting local member', ids);
  return data;
}

function turn(): Promise<void> {
  return new Promise((done) => setImmediate(done));
}

/** Returns the member's disk. */
export function diskOf({ config, admin }: Pick<ServerContext, 'config' | 'admin'>): Disk {
  const disk = config.unsafeNoFsync ? withoutSync(nodeDisk) : nodeDisk;
  return admin?.disk(disk) ?? disk;
}

/** Opens the database at a path. */
export function openDatabase(
  { config, logger, metrics, clock, admin }: ServerContext,
  path: string,
): Promise<Result<Backend, string>> {
  return openBackend({
    disk: diskOf({ config, admin }),
    clock,
    path,
    turn,
    sumsPath: pageSumsPath(path),
    onSums: (news) => logSums(logger.at('data-directory.ts'), news),
    onTimed: backendHook(metrics.etcd),
    batchIntervalMs: config.backendBatchIntervalMs,
    batchLimit: config.backendBatchLimit,
    lock: (file) => lockFile(file, { onLongWait: () => logLongWait(logger.at('data-directory.ts'), file) }),
  });
}

function logLongWait(logger: Logger, path: string): void {
  logger.info('db file is flocked by another process, or taking too long', { path });
}

function logSums(logger: Logger, news: SumsNews): void {
  switch (news.type) {
    case 'discarded':
      logger.info('page checksums are stale; discarding them', { path: news.path });
      return;
    case 'lost':
      logger.warn('failed to save page checksums', { path: news.path, error: news.reason });
      return;
    default:
      unreachable(news);
  }
}
