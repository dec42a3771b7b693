import { it } from 'vitest';
import { endsAsDocumented, otherClusters } from '../support/other-clusters.ts';

it.concurrent.for(otherClusters.filter(({ name }) => name === 'nats' || name === 'sentinel'))(
  'the example $name $how',
  endsAsDocumented,
);
