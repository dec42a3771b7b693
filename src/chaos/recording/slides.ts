/** Turns the recording of a scenario into slides: each is a sentence, with the state of which it is true. Pure. */
import { isMember, type Observation } from '../../supervisor/observe/model.ts';
import type { StateRecord } from './format.ts';
import type { RecordedRun } from './read.ts';
import { Replay } from './replay.ts';
import { shownStates } from './shown-states.ts';

export interface Slide {
  readonly sentence: string;
  /** Explanations of what else the state shows. */
  readonly notes: readonly string[];
  /** Preformatted lines that prove the sentence. */
  readonly evidence?: readonly string[];
  readonly observation: Observation;
}

/** The last slide. */
export interface Ending extends Omit<Slide, 'observation'> {
  /** When a violation was complete, on the recording's clock. Null if the scenario has none. */
  readonly violationMs: number | null;
}

/** The facts of a member are recorded up to this long after they became true. */
const reportDelayMs = 250;

/** Each appears on the first slide to which it applies. */
const explanations: readonly {
  readonly text: string;
  applies(state: StateRecord, now: Observation, before?: Observation): boolean;
}[] = [
  {
    text: 'The test has already replaced the leader, to measure the election timeout.',
    applies: ({ kind }) => kind === 'start',
  },
  {
    text: 'A new leader at once appends an empty entry of its own term.',
    applies: (_, now, before) => before !== undefined && newestEntryTerm(now) > newestEntryTerm(before),
  },
  {
    text: 'Before a member campaigns, it is a pre-candidate, and asks for pre-votes: "would you vote for me?" That changes no term and no vote.',
    applies: (_, { processes }) =>
      processes.some(
        ({ state, member }) =>
          state === 'running' && (member?.role === 'pre-candidate' || member?.refusal?.isPreVote === true),
      ),
  },
  {
    text: 'A member that still leads an earlier term has not heard of the later one.',
    applies: (_, { processes }) => {
      const leaders = processes.filter(({ state, member }) => state === 'running' && member?.role === 'leader');
      return new Set(leaders.map(({ member }) => member?.term)).size > 1;
    },
  },
];

/** Leaves out the tries that have missed their state, and what came after a violation. */
export function slidesOf(recorded: RecordedRun, { violationMs, ...ending }: Ending): readonly Slide[] {
  const replay = new Replay(recorded);
  const states = recorded.records.filter((record) => record.type === 'state');
  const unexplained = new Set(explanations);
  const slides: Slide[] = [];
  let before: Observation | undefined;
  for (const state of shownStates(states, violationMs ?? undefined)) {
    const whole = withLogs(replay.observationAt(state.at), state);
    const observation = withNewRefusals(whole, before ?? whole);
    before = whole;
    const due = [...unexplained].filter(({ applies }) => applies(state, observation, slides.at(-1)?.observation));
    for (const explanation of due) unexplained.delete(explanation);
    slides.push({ sentence: state.say ?? state.text, notes: due.map(({ text }) => text), observation });
  }
  if (violationMs === null)
    return [...slides, { ...ending, observation: slides.at(-1)?.observation ?? replay.observationAt(replay.toMs) }];
  const next = states.find(({ at }) => at >= violationMs && at <= violationMs + reportDelayMs);
  const observation = replay.observationAt(next?.at ?? violationMs + reportDelayMs);
  return [...slides, { ...ending, observation: next === undefined ? observation : withLogs(observation, next) }];
}

function withLogs(observation: Observation, { logs }: StateRecord): Observation {
  const processes = observation.processes.map((process) =>
    isMember(process) ? { ...process, member: { ...process.member, log: logs[process.name] } } : process,
  );
  return { ...observation, processes };
}

/** A member reports a refusal for the rest of its term, by when the logs may no longer explain it. */
function withNewRefusals(observation: Observation, before: Observation): Observation {
  const old = new Set(before.processes.map(({ member }) => member?.refusal));
  const processes = observation.processes.map((process) =>
    isMember(process) && old.has(process.member.refusal)
      ? { ...process, member: { ...process.member, refusal: null } }
      : process,
  );
  return { ...observation, processes };
}

function newestEntryTerm({ processes }: Observation): number {
  return Math.max(0, ...processes.map(({ member }) => member?.log?.terms.at(-1)?.term ?? 0));
}
