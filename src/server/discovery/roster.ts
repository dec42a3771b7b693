/**
 * What the keys of a cluster at a discovery service mean for one member. The founders are the first ones to register, as many as the size
 * says. Revisions of creation never change, so all members agree on them, however many register at once. Pure.
 */
import type { KeyValue } from '../../etcd/proto/mvccpb.ts';

export interface Registration {
  readonly key: string;
  /** "name=url,name=url", as in --initial-cluster. */
  readonly value: string;
}

export type DiscoveryState =
  | { readonly type: 'unregistered' | 'waiting' | 'full' }
  | { readonly type: 'complete'; readonly initialCluster: string };

/** Returns the size of a cluster, or null if the value is none. */
export function parseSize(value: Uint8Array): number | null {
  const text = Buffer.from(value).toString();
  return /^\+?0*[1-9]\d*$/.test(text) ? Number(text) : null;
}

/** Returns the members in the order in which they have registered. As in etcd, values that name no member do not count. */
export function registrations(kvs: readonly KeyValue[]): readonly Registration[] {
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString().trim();
  return kvs
    .toSorted((a, b) => a.createRevision - b.createRevision)
    .map(({ key, value }) => ({ key: text(key), value: text(value) }))
    .filter(({ value }) => value.includes('='));
}

export function discoveryStateOf(own: Registration, registered: readonly Registration[], size: number): DiscoveryState {
  const founders = registered.slice(0, size);
  const self = founders.find(({ key }) => key === own.key);
  if (self === undefined && founders.length === size) return { type: 'full' };
  if (self?.value !== own.value) return { type: 'unregistered' };
  if (founders.length < size) return { type: 'waiting' };
  return { type: 'complete', initialCluster: founders.map(({ value }) => value).join(',') };
}
