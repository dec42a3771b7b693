/** Asks a member of a declared cluster once, with a command or over HTTP. */
import { spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { RoleQuestion } from '../config/clusters.ts';
import { trySignal } from '../process/alive.ts';
import { describeExit } from '../process/machine.ts';
import type { CheckEnvironment } from '../ready/command-check.ts';
import { quoted } from './role-answers.ts';

/** A longer answer counts as none. */
export const answerBytesMax = 1024 * 1024;

type Answer = Result<string, string>;

/** Resolves to the answer, or to the reason why there is none. Never rejects. Ends at once when `calledOff` aborts. */
export async function askRole(
  question: RoleQuestion,
  environment: CheckEnvironment,
  calledOff: AbortSignal,
): Promise<Answer> {
  const over = new AbortController();
  const end = () => over.abort();
  const timer = setTimeout(end, question.timeoutMs);
  calledOff.addEventListener('abort', end);
  const late = new Promise<Answer>((resolve) => {
    over.signal.addEventListener('abort', () => resolve(err(`no answer within ${question.timeoutMs / 1000} s`)));
  });
  const asked = question.type === 'exec' ? run(question.text, environment, over.signal) : get(question, over.signal);
  const answer = await Promise.race([asked.catch((error) => err(messageOf(error))), late]);
  clearTimeout(timer);
  calledOff.removeEventListener('abort', end);
  end();
  return answer;
}

/** Resolves to what the command prints, if it exits with 0. Its process group is killed when `over` aborts. */
async function run(command: string, { cwd, env }: CheckEnvironment, over: AbortSignal): Promise<Answer> {
  const child = spawn('/bin/sh', ['-c', command], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const exited = new Promise<string | null>((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) => resolve(code === 0 ? null : describeExit({ code, signal })));
  });
  over.addEventListener('abort', () => {
    if (child.pid === undefined) return;
    trySignal(-child.pid, 'SIGKILL');
    child.stdout.destroy();
    child.stderr.destroy();
  });
  const [failure, output, errors] = await Promise.all([exited, textOf(child.stdout), textOf(child.stderr)]);
  if (failure === null) return ok(output);
  return err(`the command ${failure}${errors.trim() === '' ? '' : `: ${quoted(errors.trim())}`}`);
}

/** Resolves to the body. Servers answer with 503 and their role in JSON if they do not lead, so that status is no failure with a path. */
async function get({ text: url, path }: RoleQuestion, signal: AbortSignal): Promise<Answer> {
  const { get } = url.startsWith('https:') ? await import('node:https') : await import('node:http');
  // The server is a process of this run, and its certificate is likely to be made for a test.
  const options = { signal, agent: false, rejectUnauthorized: false };
  return new Promise((resolve, reject) => {
    const request = get(url, options, (response) => {
      const status = response.statusCode ?? 0;
      if (status < 300 || (status === 503 && path !== null)) resolve(textOf(response).then(ok));
      else {
        response.destroy();
        resolve(err(`the answer has the status ${status}`));
      }
    });
    // If both addresses of localhost refuse, the error has no message of its own.
    request.on('error', (error) => reject(error instanceof AggregateError ? error.errors[0] : error));
  });
}

async function textOf(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error(`the answer is longer than ${answerBytesMax} bytes`);
  }
  return Buffer.concat(chunks).toString('utf8');
}
