/** The thread of a load. A busy supervisor cannot delay operations here, or make the times of answers wrong. */
import { parentPort, workerData } from 'node:worker_threads';
import { invariant } from '../../../base/assert.ts';
import { messageOf } from '../../../base/thrown.ts';
import { HistoryFile } from '../history-file.ts';
import { Choice } from './choice.ts';
import { LoadRun } from './load-run.ts';
import { Tally } from './tally.ts';
import type { LoadCommand, LoadNews, LoadThreadData, NewEndpoints, ReadAcross, Visit } from './thread-protocol.ts';

async function main(): Promise<void> {
  const port = parentPort;
  invariant(port !== null, 'this is a worker thread');
  const { options, hrtimeOriginMs, tally }: LoadThreadData = workerData;
  const tell = (news: LoadNews) => port.postMessage(news);
  const originMs = hrtimeOriginMs + Number(process.hrtime.bigint()) / 1e6 - performance.now();
  const file = new HistoryFile(options.history);
  let isResting = false;
  const shared = {
    isResting: () => isResting,
    file,
    originMs,
    tally: new Tally(tally),
    choice: new Choice(options.plan, options.seed, options.target.prefix),
  };
  let run = new LoadRun(options, shared);
  let regression: string | null = null;
  const end = async (work: () => Promise<void>) => {
    try {
      await work().finally(() => file.close());
      tell({ type: 'done', regression });
    } catch (error) {
      tell({ type: 'failed', reason: messageOf(error) });
    }
    // This ends only the thread, in which last reads may have begun. The port of Deno cannot be closed.
    process.exit();
  };
  const fail = (error: unknown) => end(() => run.close().then(() => Promise.reject(error)));
  const suspended = () => tell({ type: 'suspended' });
  const commands: Readonly<Record<LoadCommand, () => Promise<void>>> = {
    finish: () =>
      end(async () => {
        regression = await run.untilRecovered();
        await run.finish();
      }),
    close: () => end(() => run.close()),
    'finish-part': () => run.finish().then(suspended, fail),
    'close-part': () => run.close().then(suspended, fail),
    async rest() {
      isResting = true;
    },
    async work() {
      isResting = false;
    },
    resume() {
      run = new LoadRun(run.options, shared);
      return run.resume().catch(fail);
    },
  };
  port.on('message', (command: LoadCommand | NewEndpoints | ReadAcross | Visit) => {
    if (typeof command === 'string') void commands[command]();
    else if ('endpoints' in command) run.setEndpoints(command.endpoints);
    else if ('id' in command) void run.visit(command).then((error) => tell({ type: 'visited', id: command.id, error }));
    else void run.readAcross(command).then(() => tell({ type: 'read' }));
  });
  await run.start().then(() => tell({ type: 'started' }), fail);
}

void main();
