/** The examples of docs/guides/other-clusters.md get the same verdict in each of APPLICATION_ROUNDS rounds. The mended ones run once. */
import { describe, it } from 'vitest';
import { endsAsDocumented, otherClusters } from '../support/clusters/other-clusters.ts';

const rounds = Array.from({ length: Number(process.env['APPLICATION_ROUNDS'] ?? 10) }, (_, at) => at + 1);

// Rounds run in turn. On two cores, several Patronis at once keep psql from answering for so long that the runs are inconclusive.
describe.for(rounds)('in round %i', (round) => {
  const examples = otherClusters.filter(({ mend }) => mend === undefined || round === 1);
  it.concurrent.for(examples)('the example $name $how', endsAsDocumented);
});
