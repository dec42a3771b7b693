/** Explains a declared cluster without a leader whose members give responses that no pattern of a role matches. Pure. */
import { listed } from '../../../base/text/english.ts';
import { quoted } from '../../../base/text/shortened.ts';

/** Members may respond with other words while they start or campaign, so the hint waits for so long. */
export const unmatchedGraceMs = 5_000;

/** `responses` has the unmatched response of each member that has such a response. Returns null if there is none. */
export function unmatchedRolesText(cluster: string, responses: ReadonlyMap<string, string>): string | null {
  if (responses.size === 0) return null;
  const clauses = [...Map.groupBy([...responses], ([, response]) => response)].map(
    ([response, members]) =>
      `${quoted(response)} from ${listed(
        members.map(([name]) => name),
        'and',
      )}`,
  );
  return `neither leader nor follower in clusters.${cluster} matches ${listed(clauses, 'or')}: a pattern must match a whole line`;
}
