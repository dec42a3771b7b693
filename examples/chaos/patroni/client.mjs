// A client through psql, which tries the servers until it finds the one that accepts writes.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

export const apiPorts = [process.env.CLUSTERCTL_PORT_DB1, process.env.CLUSTERCTL_PORT_DB2];
const hosts = apiPorts.map((port) => `127.0.0.1:${Number(port) + 1}`);
const url = `postgresql://postgres@${hosts.join()}/postgres?target_session_attrs=read-write`;

export async function query(sql) {
  // SIGKILL, because a commit that is cancelled while it waits for the standby counts as a success.
  const options = { timeout: 2000, killSignal: 'SIGKILL' };
  return (await promisify(execFile)('psql', ['-XAt', '-c', sql, url], options)).stdout.trim();
}

/** Resolves to whether the write was acknowledged. */
export function write(key, value) {
  return query(`insert into orders values ('${key}', '${value}')`).then(
    () => true,
    () => false,
  );
}

/** Resolves to the value, or to null if there is none. */
export async function read(key) {
  return (await query(`select state from orders where id = '${key}'`)) || null;
}
