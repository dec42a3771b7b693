/** The files of a search on a store from test/testdata/power-loss that serves a set over HTTP. */
import { join } from 'node:path';

export const powerLossData = join(import.meta.dirname, '../../testdata/power-loss');

/** `command` gets the data folder as its first argument. The scenario is set.yaml. */
export function setStoreFiles(
  command: string,
  only: readonly string[] = [],
  way = '',
): Readonly<Record<string, string>> {
  const http = { read: 'GET http://127.0.0.1:$NODE_PORT/', add: 'PUT http://127.0.0.1:$NODE_PORT/$VALUE' };
  return {
    Procfile: `db: exec ${command} "$CLUSTERCTL_STATE_DIR/db" ${way}`,
    'clusterctl.yaml': 'processes: { db: { data: $CLUSTERCTL_STATE_DIR/db, ready: port } }',
    'set.yaml': JSON.stringify({
      cluster: { procfile: 'Procfile' },
      load: { workload: 'set', nodes: 'db', settleWithin: '10s', http },
      ...(only.length > 0 && { settle: '0s', explore: { only, hold: '2s' } }),
    }),
  };
}

export function flawedStoreFiles(way: string, only: readonly string[]): Readonly<Record<string, string>> {
  return setStoreFiles(`node ${join(powerLossData, 'flawed-store.mjs')}`, only, way);
}
