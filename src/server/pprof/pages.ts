/** The pages below /debug/pprof/: V8's profiles of the main thread, in the format that `go tool pprof` reads. */
import { Session } from 'node:inspector/promises';
import { gzipSync } from 'node:zlib';
import { pause } from '../../base/async/pause.ts';
import { messageOf } from '../../base/thrown.ts';
import { errorAnswer, type HttpAnswer, textAnswer } from '../gateway/answer.ts';
import { type Exchange, respond } from '../gateway/exchange.ts';
import { cpuProfile, heapProfile } from './encode.ts';

/** Longer profiles are refused, because V8 keeps every sample in memory. */
const secondsMax = 600;

const index = `/debug/pprof/profile?seconds=30   where the processor's time goes
/debug/pprof/heap?seconds=5       what is allocated in that time, and still in use at its end
/debug/pprof/cmdline              the command line
`;

/** A process has one profiler of each kind. */
const running = new Set<string>();

export async function answerProfile(exchange: Exchange): Promise<void> {
  const [, name = '', query = ''] = /^\/debug\/pprof\/?([^?]*)\??(.*)$/s.exec(exchange.target) ?? [];
  const reply = (answer: HttpAnswer) => respond(exchange, answer, {});
  if (name === '') return reply(textAnswer(index));
  if (name === 'cmdline') return reply(textAnswer(['etcd', ...process.argv.slice(2)].join('\0')));
  if (name !== 'profile' && name !== 'heap')
    return reply(errorAnswer(404, `Unknown profile. This process has:\n${index}`));
  const seconds = Number(new URLSearchParams(query).get('seconds') ?? (name === 'heap' ? 5 : 30));
  if (!(seconds > 0 && seconds <= secondsMax))
    return reply(errorAnswer(400, `seconds must be above 0 and at most ${secondsMax}`));
  if (running.has(name)) return reply(errorAnswer(500, 'Could not enable profiling: it is already in use'));

  const gone = new AbortController();
  exchange.listen({ data() {}, finished() {}, halfClosed() {}, drained() {}, gone: () => gone.abort() });
  const session = new Session();
  running.add(name);
  try {
    session.connect();
    const record = name === 'heap' ? recordHeap : recordCpu;
    const profile = gzipSync(await record(session, () => pause(seconds * 1_000, gone.signal)));
    exchange.begin(200, { 'Content-Type': 'application/octet-stream', 'Content-Length': String(profile.length) });
    exchange.write(profile);
    exchange.end();
  } catch (error) {
    reply(errorAnswer(500, `Could not enable profiling: ${messageOf(error)}`));
  } finally {
    session.disconnect();
    running.delete(name);
  }
}

async function recordCpu(session: Session, wait: () => Promise<void>): Promise<Buffer> {
  await session.post('Profiler.enable');
  await session.post('Profiler.start');
  await wait();
  return cpuProfile((await session.post('Profiler.stop')).profile);
}

async function recordHeap(session: Session, wait: () => Promise<void>): Promise<Buffer> {
  await session.post('HeapProfiler.startSampling');
  await wait();
  return heapProfile((await session.post('HeapProfiler.stopSampling')).profile.head);
}
