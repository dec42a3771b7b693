// A client as Sentinel's manual describes it: it asks for the primary, and stays there until a write fails.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

let primary = null;

/** Resolves to the lines of the answer. */
async function ask(port, ...words) {
  const { stdout } = await promisify(execFile)('valkey-cli', ['-e', '-p', port, ...words], { timeout: 2000 });
  return stdout.split('\n');
}

async function findPrimary() {
  const [, port] = await ask(process.env.CLUSTERCTL_PORT_S1, 'sentinel', 'get-master-addr-by-name', 'shop');
  return port;
}

/** Resolves to whether the write was acknowledged. */
export async function write(key, value) {
  try {
    primary ??= await findPrimary();
    return (await ask(primary, 'set', key, value))[0] === 'OK';
  } catch {
    primary = null;
    return false;
  }
}

/** Resolves to the value, or to null if there is none. */
export async function read(key) {
  const [value] = await ask(await findPrimary(), 'get', key);
  return value === '' ? null : value;
}
