/** Tells each election as a few sentences: who asked for votes and why, who voted how, and who won. Pure. */
import { ballotsText, type Campaign, campaignsOf, reasonText } from '../../supervisor/observe/campaigns.ts';
import { eventText } from '../../supervisor/observe/event-text.ts';
import type { Observation } from '../../supervisor/observe/model.ts';

/** What happened about one term. */
export interface Election {
  readonly term: number;
  /** When the first member asked for votes, in Unix time. */
  readonly atMs: number;
  readonly sentences: readonly string[];
}

/** Returns the elections in the order of their terms. Etcds that do not report their messages only say who wants to lead, and who does. */
export function electionsOf(run: Pick<Observation, 'processes' | 'messages' | 'events'>): Election[] {
  const campaigns = campaignsOf(run);
  const news = run.events.filter((event) => event.type === 'election' || event.type === 'leader-changed');
  const terms = new Set([...campaigns, ...news].flatMap(({ term }) => term ?? []));
  const campaignsByTerm = Map.groupBy(campaigns, ({ term }) => term);
  const newsByTerm = Map.groupBy(news, ({ term }) => term);
  return [...terms]
    .sort((a, b) => a - b)
    .map((term) => {
      const asked = campaignsByTerm.get(term) ?? [];
      const known = newsByTerm.get(term) ?? [];
      const requests = known.filter(
        (event) => event.type === 'election' && !asked.some(({ member }) => member === event.member),
      );
      const changes = known.filter((event) => event.type === 'leader-changed');
      return {
        term,
        atMs: Math.min(...[...asked, ...known].map(({ atMs }) => atMs)),
        sentences: [
          ...asked.map((campaign) => `${campaignText(campaign)}.`),
          ...requests.map((event) => `${eventText(event)}.`),
          ...changes.map((event) => `${eventText(event)}.`),
          ...(changes.length === 0 ? [`Nobody won term ${term}.`] : []),
        ],
      };
    });
}

/** Says who asked for votes and why, and who voted how. */
export function campaignText(campaign: Campaign): string {
  const asked = campaign.isPreVote ? 'asked whether it would get votes' : 'asked for votes';
  return `${campaign.member} ${asked}, because ${reasonText(campaign)}: ${ballotsText(campaign)}`;
}
