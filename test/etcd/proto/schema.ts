/** etcd's messages and services for protobufjs. Tests use this independent codec to check ours, and to talk to members. */
import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';

/** The names, numbers and types of all fields, as JSON descriptors. */
export const schema: protobuf.INamespace = JSON.parse(
  readFileSync(new URL('../../testdata/schema.json', import.meta.url), 'utf8'),
);

export const schemas = protobuf.Root.fromJSON(schema);
