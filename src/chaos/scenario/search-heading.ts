/** The comments of the scenarios that a search writes. In a stored scenario without `fromSearch`, they stand for that key. Pure. */

/** The first comment of a trial's scenario. */
export const trialHeading = 'A trial of clusterctl chaos explore.';
/** Begins the last comment of a finding's scenario, in every release that has the search. */
export const rerunHeading = 'Run it again: clusterctl chaos run ';

export function hasSearchHeading(text: string): boolean {
  return [trialHeading, rerunHeading].some((heading) => `\n${text}`.includes(`\n# ${heading}`));
}
