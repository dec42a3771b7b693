import { it } from 'vitest';
import { endsAsItSays, otherClusters } from '../support/other-clusters.ts';

it.concurrent.for(otherClusters.filter(({ name }) => name === 'nats' || name === 'sentinel'))(
  'the example $name $how',
  endsAsItSays,
);
