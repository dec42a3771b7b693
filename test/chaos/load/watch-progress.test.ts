import { expect, it } from 'vitest';
import { tellsTrueProgress } from '../../../src/chaos/load/etcd/load-run.ts';

it('progress is believed from 3.4.25 and 3.5.8 on', () => {
  const versions = ['3.3.27', '3.4.23', '3.4.25', '3.5.7', '3.5.8', '3.5.23', '3.6.0-rc.1', '3.6.5', '3.7.4', '4.0.0'];
  expect(versions.filter((version) => !tellsTrueProgress(version))).toEqual(['3.3.27', '3.4.23', '3.5.7']);
});
