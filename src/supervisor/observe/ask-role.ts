/** Asks a member of a declared cluster once, with a command or over HTTP. */
import type { Readable } from 'node:stream';
import { withDeadline } from '../../base/deadline.ts';
import { connectUnverified, httpGet } from '../../base/http-get.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { runShell, type ShellPlace } from '../../base/shell.ts';
import type { RoleQuery } from '../config/clusters.ts';
import { describeExit } from '../process/machine.ts';
import { quoted } from './role-answers.ts';

/** A longer answer counts as none. */
export const answerBytesMax = 1024 * 1024;

type Answer = Result<string, string>;

/** Resolves to the answer, or to the reason why there is none. Never rejects. Ends at once when `calledOff` aborts. */
export function askRole(question: RoleQuery, place: ShellPlace, calledOff: AbortSignal): Promise<Answer> {
  return withDeadline(question.timeoutMs, calledOff, (limit) =>
    question.type === 'exec' ? run(question.text, place, limit) : get(question, limit),
  );
}

/** Resolves to what the command prints, if it exits with 0. Its process group is killed afterwards, or when `limit` aborts. */
async function run(command: string, { cwd, env }: ShellPlace, limit: AbortSignal): Promise<Answer> {
  const { child, exited, kill } = runShell(command, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const end = () => {
    kill('SIGKILL');
    child.stdout?.destroy();
    child.stderr?.destroy();
  };
  limit.addEventListener('abort', end);
  const [exit, output, errors] = await Promise.all([exited, textOf(child.stdout), textOf(child.stderr)]).finally(end);
  if (exit.code === 0) return ok(output);
  return err(`the command ${describeExit(exit)}${errors.trim() === '' ? '' : `: ${quoted(errors.trim())}`}`);
}

/** Resolves to the body. Servers answer with 503 and their role in JSON if they do not lead, so that status is no failure with a path. */
async function get({ text: url, path }: RoleQuery, signal: AbortSignal): Promise<Answer> {
  const { status, body } = await httpGet(url, { signal, bodyBytesMax: answerBytesMax, connect: connectUnverified });
  return status < 300 || (status === 503 && path !== null) ? ok(body) : err(`the answer has the status ${status}`);
}

async function textOf(stream: Readable | null): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream ?? []) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error(`the answer is longer than ${answerBytesMax} bytes`);
  }
  return Buffer.concat(chunks).toString('utf8');
}
