/** Prints the tables of src/etcd/proto, and the methods, as a schema for protobufjs. */
import protobuf from 'protobufjs';
import * as authpb from '../../../src/etcd/proto/authpb.ts';
import * as auth from '../../../src/etcd/proto/etcdserverpb-auth.ts';
import * as cluster from '../../../src/etcd/proto/etcdserverpb-cluster.ts';
import * as header from '../../../src/etcd/proto/etcdserverpb-header.ts';
import * as kv from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import * as lease from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import * as maintenance from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import * as v2 from '../../../src/etcd/proto/etcdserverpb-v2.ts';
import * as watch from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import * as healthpb from '../../../src/etcd/proto/healthpb.ts';
import * as membershippb from '../../../src/etcd/proto/membershippb.ts';
import { methods } from '../../../src/etcd/proto/methods.ts';
import * as mvccpb from '../../../src/etcd/proto/mvccpb.ts';
import * as raftInternal from '../../../src/etcd/proto/raft-internal-tables.ts';
import * as raftpb from '../../../src/etcd/proto/raftpb-tables.ts';
import * as snappb from '../../../src/etcd/proto/snappb.ts';
import type { AnyMessageCodec, Field } from '../../../src/etcd/proto/table.ts';
import * as v3electionpb from '../../../src/etcd/proto/v3electionpb.ts';
import * as v3lockpb from '../../../src/etcd/proto/v3lockpb.ts';
import * as walpb from '../../../src/etcd/proto/walpb.ts';
import { leaseMessage } from '../../../src/server/storage/schema/leases.ts';

const { leaseInternalRequest, ...ofLeases } = lease;
const modules: Readonly<Record<string, object>> = {
  authpb,
  etcdserverpb: {
    ...header,
    ...auth,
    ...cluster,
    ...kv,
    ...maintenance,
    ...ofLeases,
    ...raftInternal,
    ...v2,
    ...watch,
  },
  'grpc.health.v1': healthpb,
  leasepb: { leaseMessage, leaseInternalRequest },
  membershippb,
  mvccpb,
  raftpb,
  snappb,
  v3electionpb,
  v3lockpb,
  walpb,
};

/** The methods that take or return a stream. */
const streams: Readonly<Record<string, object>> = {
  '/etcdserverpb.KV/RangeStream': { responseStream: true },
  '/etcdserverpb.Watch/Watch': { requestStream: true, responseStream: true },
  '/etcdserverpb.Lease/LeaseKeepAlive': { requestStream: true, responseStream: true },
  '/etcdserverpb.Maintenance/Snapshot': { responseStream: true },
  '/grpc.health.v1.Health/Watch': { responseStream: true },
  '/v3electionpb.Election/Observe': { responseStream: true },
};

function isTable(value: unknown): value is AnyMessageCodec {
  return typeof value === 'object' && value !== null && 'rows' in value;
}

/** All tables with their full names. A table that no module exports is in the package of the message that contains it. */
export const tables: ReadonlyMap<AnyMessageCodec, string> = (() => {
  const found = new Map<AnyMessageCodec, string>();
  for (const [packageName, module] of Object.entries(modules))
    for (const value of Object.values(module)) if (isTable(value)) found.set(value, `${packageName}.${value.name}`);
  // A Map also visits what is added meanwhile.
  for (const [table, fullName] of found)
    for (const { field } of table.rows) {
      const inner = field.codec.message?.();
      if (inner !== undefined && !found.has(inner))
        found.set(
          inner,
          fullName.replace(/[^.]+$/, () => inner.name),
        );
    }
  return found;
})();

/** Returns the schema as JSON, with a line for each message and each service. */
export function printSchema(): string {
  const root = new protobuf.Root();
  const byName = [...tables].sort(([, a], [, b]) => (a < b ? -1 : 1));
  for (const [table, fullName] of byName)
    root.define(packageOf(fullName)).add(protobuf.Type.fromJSON(table.name, typeOf(table)));
  for (const [path, { request, response }] of Object.entries(methods)) {
    const [, service = '', method = ''] = path.split('/');
    const namespace = root.define(packageOf(service));
    const name = service.slice(packageOf(service).length + 1);
    if (namespace.get(name) === null) namespace.add(new protobuf.Service(name));
    const [requestType = '', responseType = ''] = [tables.get(request), tables.get(response)];
    const signature = { requestType, responseType, comment: '', ...streams[path] };
    root.lookupService(service).add(protobuf.Method.fromJSON(method, signature));
  }
  return `${print(root.toJSON(), '')}\n`;
}

function packageOf(fullName: string): string {
  return fullName.slice(0, fullName.lastIndexOf('.'));
}

function typeOf({ rows }: AnyMessageCodec): protobuf.IType {
  const fields: Record<string, protobuf.IField> = {};
  const enums: Record<string, protobuf.IEnum> = {};
  for (const { field } of rows) {
    fields[field.name] = fieldOf(field);
    const { names } = field.codec;
    if (names !== undefined) enums[enumName(field)] = { values: Object.fromEntries(names.map((name, i) => [name, i])) };
  }
  const groups = new Set(rows.flatMap(({ field }) => field.oneof ?? []));
  const membersOf = (group: string) => rows.filter(({ field }) => field.oneof === group).map(({ field }) => field.name);
  const oneofs = Object.fromEntries([...groups].map((group) => [group, { oneof: membersOf(group) }]));
  // Only proto2 has fields that are always written.
  const isProto2 = rows.some(({ field }) => field.cardinality === 'required');
  const type = { edition: isProto2 ? 'proto2' : 'proto3', oneofs, fields, nested: enums };
  return type;
}

function fieldOf(field: Field<unknown>): protobuf.IField {
  const { kind, names, message } = field.codec;
  const type = message === undefined ? kind : (tables.get(message()) ?? '');
  const isList = field.cardinality === 'repeated' || field.cardinality === 'packed';
  return { ...(isList && { rule: 'repeated' }), type: names === undefined ? type : enumName(field), id: field.number };
}

/** The tables have no names for enums, so each gets that of its field. */
function enumName({ name }: Field<unknown>): string {
  return `${name}_enum`;
}

function print({ nested = {} }: protobuf.INamespace, indent: string): string {
  const items = Object.entries(nested).map(([name, item]) => {
    const isPackage = Object.keys(item).join() === 'nested';
    return `${indent} "${name}":${isPackage ? print(item, `${indent} `) : JSON.stringify(item)}`;
  });
  return `{"nested":{\n${items.join(',\n')}\n${indent}}}`;
}
