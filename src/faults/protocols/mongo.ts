/** Labels the requests of MongoDB. Pure. */
import type { Operation } from '../model/call.ts';

const mongo = { opCodeOffset: 12, opMsg: 2013, documentOffset: 25 } as const;
const readCommand = /^(?:getMore|count|distinct|explain|hello|isMaster|ping)$/i;

/** The first key of the document is the command. For these commands, its value is the collection. */
export function mongoOperation(bytes: Buffer, text: string): Operation | null {
  if (bytes.length <= mongo.documentOffset || bytes.readUInt32LE(mongo.opCodeOffset) !== mongo.opMsg) return null;
  const element = text.slice(mongo.documentOffset + 1);
  const [, command, collection] =
    /^(insert|update|delete|find|findAndModify|aggregate)\0.{4}([\w.]{1,64})\0/s.exec(element) ?? [];
  if (command !== undefined)
    return { label: `${command} ${collection}`, access: command === 'find' ? 'read' : 'write' };
  const [label] = /^[a-z]{1,32}(?=\0)/i.exec(element) ?? [];
  return label === undefined ? null : { label, access: readCommand.test(label) ? 'read' : 'write' };
}
