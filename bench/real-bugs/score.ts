/** Says which bugs a search has seen, and which of its findings no known bug explains. Pure. */
import { basename } from 'node:path';
import { type Exploration, type Finding, rateText } from '../../src/chaos/search/result.ts';
import { attribute, type Bug, type Evidence } from './bugs.ts';

export interface Report {
  readonly exploration: Exploration;
  readonly sightings: readonly Sighting[];
}

/** A failed check of one run. */
export interface Sighting {
  /** The name of the run's folder. */
  readonly run: string;
  /** From the start of the search's first run to the end of this one. */
  readonly seconds: number;
  readonly check: string;
  readonly evidence: Evidence;
}

export interface Score {
  readonly bugs: readonly BugScore[];
  readonly unattributed: readonly Finding[];
}

interface BugScore {
  readonly bug: Bug;
  readonly first: Sighting | undefined;
  /** The findings whose own evidence shows the bug. A search may merge the failures of two bugs into one finding. */
  readonly findings: readonly Finding[];
}

export function score(bugs: readonly Bug[], findings: readonly Finding[], sightings: readonly Sighting[]): Score {
  const attributed = sightings
    .toSorted((a, b) => a.seconds - b.seconds)
    .map((sighting) => ({ sighting, bug: attribute(bugs, sighting.evidence) }));
  const bugOf = ({ evidence, check, detail }: Finding): Bug | undefined => {
    const own = attributed.filter(
      ({ sighting }) => sighting.run === basename(evidence ?? '') && sighting.check === check,
    );
    return (own.find(({ sighting }) => sighting.evidence.symptom.detail === detail) ?? own[0])?.bug;
  };
  return {
    bugs: bugs.map((bug) => ({
      bug,
      first: attributed.find((entry) => entry.bug === bug)?.sighting,
      findings: findings.filter((finding) => bugOf(finding) === bug),
    })),
    unattributed: findings.filter((finding) => bugOf(finding) === undefined),
  };
}

export function bugText({ first, findings }: BugScore): string {
  if (first === undefined) return 'missed';
  const seen = `after ${first.seconds.toFixed(0)} s in ${first.run} (${first.evidence.trial || 'no trial'}: ${first.check})`;
  if (findings.length === 0) return `seen ${seen}, but no finding shows it`;
  const verb = findings.some(({ outcome }) => outcome === 'failed') ? 'found' : 'seen';
  return `${verb} ${seen}; ${findings.map((finding) => `${finding.repeated ? 'repeated, ' : ''}${rateText(finding)}`).join('; ')}`;
}

export function findingText(finding: Finding): string {
  return `${finding.title} (${rateText(finding)}; ${basename(finding.evidence ?? 'no evidence')}): ${finding.detail}`;
}
