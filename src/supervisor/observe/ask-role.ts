/** Asks a member of a declared cluster once, with a command or over HTTP. */
import { err, ok, type Result } from '../../base/result.ts';
import type { ShellPlace } from '../../base/shell/shell.ts';
import type { RoleQuery } from '../config/clusters.ts';
import { attempt } from '../ready/attempt.ts';
import { shellRunner } from '../ready/command.ts';

/** A longer response counts as a failure. */
export const answerBytesMax = 1024 * 1024;

/** Resolves to the response or an error. Never rejects. Returns immediately when `signal` aborts. */
export async function askRole(
  query: RoleQuery,
  place: ShellPlace,
  signal: AbortSignal,
): Promise<Result<string, string>> {
  const result = await attempt(query, {
    timeoutMs: query.timeoutMs,
    signal,
    run: shellRunner(place, answerBytesMax),
    bodyBytesMax: answerBytesMax,
    // Some servers respond with 503 and their role in JSON if they do not lead.
    acceptsStatus: (status) => status < 300 || (status === 503 && query.path !== null),
    // A follower may redirect to the leader, whose role is not its own.
    staysOnOrigin: true,
  });
  if (result.type === 'passed') return ok(result.body);
  return err(result.code === 'exit' ? `the command ${result.message}` : result.message);
}
