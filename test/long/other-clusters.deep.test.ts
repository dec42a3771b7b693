/** The examples of docs/guides/other-clusters.md get the same verdict in each of APPLICATION_ROUNDS rounds. */
import { describe, it } from 'vitest';
import { endsAsItSays, otherClusters } from '../support/other-clusters.ts';

const rounds = Array.from({ length: Number(process.env['APPLICATION_ROUNDS'] ?? 10) }, (_, at) => at + 1);

describe.concurrent.for(rounds)('in round %i', () => {
  it.for(otherClusters)('the example $name $how', endsAsItSays);
});
