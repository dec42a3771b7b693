import { expect, it } from 'vitest';
import { takeRelease } from '../../src/etcd/releases.ts';

function taken(line: string, variable?: string): string {
  const result = takeRelease(line.split(' '), { CLUSTERCTL_ETCD_VERSION: variable });
  return result.ok ? `${result.value.release.version}: ${result.value.words.join(' ')}` : result.error;
}

it.each([
  ['get a', undefined, '3.6.5: get a'],
  ['get a', '', '3.6.5: get a'],
  ['get a', '3.7', '3.7.4: get a'],
  ['--etcd-version 3.7 get a', undefined, '3.7.4: get a'],
  ['get --etcd-version=3.7.4 a', undefined, '3.7.4: get a'],
  ['--etcd-version 3.7 get a --etcd-version 3.6', '3.7', '3.6.5: get a'],
  ['put a -- --etcd-version', undefined, '3.6.5: put a -- --etcd-version'],
  ['get --etcd-version 3.5', undefined, 'invalid value "3.5" for --etcd-version: expected 3.6 or 3.7'],
  ['get --etcd-version', undefined, 'invalid value "" for --etcd-version: expected 3.6 or 3.7'],
  ['get', 'constructor', 'invalid value "constructor" for CLUSTERCTL_ETCD_VERSION: expected 3.6 or 3.7'],
])('%s with the variable %s is %s', (line, variable, expected) => {
  expect(taken(line, variable)).toBe(expected);
});
