/** Shows a running scenario in the dashboard, with the sentences of its steps below it. */
import { deferred } from '../base/deferred.ts';
import { causesOf } from '../chaos/evidence/causes.ts';
import type { Run } from '../run/run.ts';
import type { Narration } from '../ui/source.ts';
import type { DashboardSettings } from './dashboard-settings.ts';
import { dashboardScreen } from './run-screen.ts';
import type { Audience } from './scenario-play.ts';

/** More do not fit on any screen. */
const sentencesMax = 50;

/** Quitting aborts `interrupted`. After the verdict, the dashboard stays until then. `onClosed`: the terminal is free again. */
export async function dashboardAudience(
  settings: DashboardSettings,
  title: string,
  interrupted: AbortController,
  onClosed: () => void,
): Promise<Audience> {
  let narration: Narration = { title, sentences: ['The cluster starts.'] };
  let shown: Run | null = null;
  const screen = await dashboardScreen(settings, null, () => narration);
  const quit = deferred();
  interrupted.signal.addEventListener('abort', () => quit.resolve());
  const say = (sentence: string) => {
    narration = { title, sentences: [...narration.sentences, sentence].slice(-sentencesMax) };
    shown?.observer.changed();
  };
  return {
    say,
    async open(run) {
      shown = run;
      await screen.open(run, () => interrupted.abort());
    },
    async close(result) {
      if (result !== null) {
        const [cause] = causesOf(result);
        say(
          `The scenario ${cause === undefined ? 'has passed' : `has not passed: ${cause.name}: ${cause.detail}`}. Quit to end it.`,
        );
        await quit.promise;
      }
      screen.close();
      await screen.flush(1_000);
      onClosed();
    },
  };
}
