/** Tells a recorded run from its beginning to its end: steps, faults, elections with their votes, starts and exits. Pure. */
import { campaignsOf } from '../../supervisor/observe/campaigns.ts';
import { eventText } from '../../supervisor/observe/event-text.ts';
import type { Observation, RunEvent } from '../../supervisor/observe/model.ts';
import type { RecordedRun } from '../recording/read.ts';
import { campaignText } from './elections.ts';

export interface Moment {
  /** In Unix time. */
  readonly atMs: number;
  readonly text: string;
}

/** `observation` is that of the end of the run, with everything that happened in it. */
export function chronicleOf({ heading, records }: RecordedRun, observation: Observation): Moment[] {
  const wallMs = heading.wallMs - heading.at;
  const campaigns = campaignsOf(observation);
  const campaignsByTerm = Map.groupBy(campaigns, ({ term }) => term);
  // The votes say more than the event.
  const isTold = (event: RunEvent) =>
    event.type === 'election' && campaignsByTerm.get(event.term)?.some(({ member }) => member === event.member);
  const steps = records.flatMap((record) => {
    if (record.type !== 'step') return [];
    const { at, text, outcome, detail } = record;
    return [{ atMs: at + wallMs, text: outcome === null ? `step: ${text}` : `step ${outcome}: ${text}: ${detail}` }];
  });
  const moments = [
    ...steps,
    ...observation.events
      .filter((event) => !isTold(event))
      .map((event) => ({ atMs: event.atMs, text: eventText(event) })),
    ...campaigns.map((campaign) => ({ atMs: campaign.atMs, text: campaignText(campaign) })),
  ];
  return moments.sort((a, b) => a.atMs - b.atMs);
}
