/** Shows a scenario in the dashboard while it runs, and makes slides of its recording. */

import { endingOf } from '../../chaos/evidence/last-slide.ts';
import type { StateCaption } from '../../chaos/recording/format.ts';
import { readRecording } from '../../chaos/recording/read.ts';
import { recordingProgress } from '../../chaos/recording/shown-states.ts';
import { type Slide, slidesOf } from '../../chaos/recording/slides.ts';
import type { Scenario } from '../../chaos/scenario/scenario.ts';
import type { Run } from '../../run/run.ts';
import type { Narration } from '../../ui/source.ts';
import type { DashboardSettings } from '../dashboard/dashboard-settings.ts';
import { complain } from '../output/complain.ts';
import { dashboardScreen } from '../start/run-screen.ts';
import type { Audience } from './scenario-play.ts';

const sentence = 'The scenario runs at full speed, and is recorded. Afterwards, you go through it step by step.';

/** Quitting aborts `interrupted`. `onClosed`: the terminal is free again. It gets no slides after an interruption. */
export async function dashboardAudience(
  settings: DashboardSettings,
  { name: title, steps }: Scenario,
  interrupted: AbortController,
  onClosed: (slides: readonly Slide[]) => void,
): Promise<Audience> {
  const topic = steps.slice(0, 1).flatMap(({ says }) => says ?? []);
  let narration: Narration = { title, sentence, notes: topic };
  let captions: StateCaption[] = [];
  let shown: Run | null = null;
  const newScreen = () => dashboardScreen(settings, null, () => narration);
  let screen = await newScreen();
  return {
    begin(text) {
      narration = { ...narration, notes: [...topic, `Now: ${text}`] };
      shown?.observer.changed();
    },
    reached(caption) {
      captions.push(caption);
      const progress = recordingProgress(steps, captions);
      // After a missed try, the counter starts again with the next one.
      if (caption.kind !== 'miss') narration = { ...narration, progress };
      shown?.observer.changed();
    },
    async open(run) {
      captions = [];
      shown = run;
      await screen.open(run, () => interrupted.abort());
    },
    async detach() {
      screen.close();
      await screen.flush(1_000);
      screen = await newScreen();
    },
    async close(result, recordingFile) {
      screen.close();
      await screen.flush(1_000);
      const recorded = result && readRecording(recordingFile);
      if (recorded?.ok === false) complain(recorded.error);
      onClosed(result && recorded?.ok ? slidesOf(recorded.value, endingOf(result)) : []);
    },
  };
}
