/** The ports of private servers, and those that stay closed in place of a server that is down. */
import { randomInt } from 'node:crypto';
import { err, ok, type Result } from '../../../base/result.ts';
import { bindError } from '../../../base/system/bind.ts';
import { claimPort, releasePort } from '../../../supervisor/ports/claims.ts';

/** Above the base ports of tests, and above memcached. The kernel hands none of them out by itself. */
const portMin = 11_300;
const portMax = 12_000;

/** Resolves to a port of 127.0.0.1, which the caller must release. */
export async function claimFreePort(): Promise<Result<number, string>> {
  const first = randomInt(portMax - portMin);
  for (let attempt = 0; attempt < portMax - portMin; attempt++) {
    const port = portMin + ((first + attempt) % (portMax - portMin));
    if (!(await claimPort(port))) continue;
    if ((await bindError('127.0.0.1', port)) === null) return ok(port);
    await releasePort(port);
  }
  return err(`no port from ${portMin} to ${portMax} is free`);
}
