import { it } from 'vitest';
import { endsAsItSays, otherClusters } from '../support/other-clusters.ts';

it.concurrent.for(otherClusters.filter(({ name }) => name !== 'patroni'))(
  'the example $name ends as it says',
  endsAsItSays,
);
