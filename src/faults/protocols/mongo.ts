/** Recognizes and labels the requests of MongoDB. Pure. */
import type { Operation } from '../model/call.ts';

const mongo = { responseToOffset: 8, opCodeOffset: 12, opQuery: 2004, opMsg: 2013, documentOffset: 25 } as const;
/** Reads, and the commands with which a driver logs in and manages its sessions and cursors. */
const readCommand =
  /^(?:getMore|count|distinct|explain|list[a-z]+|hello|isMaster|ping|buildInfo|saslStart|saslContinue|authenticate|(?:end|refresh)Sessions|killCursors)$/i;
/** The stages with which an aggregation writes to a collection. */
const writingStage = /\$(?:out|merge)\0/;

/** Whether the chunk begins with a request: an OP_MSG, or the OP_QUERY with which a driver opens a connection. */
export function isMongo(bytes: Buffer): boolean {
  if (bytes.length <= mongo.documentOffset || bytes.readUInt32LE(mongo.responseToOffset) !== 0) return false;
  const opCode = bytes.readUInt32LE(mongo.opCodeOffset);
  return opCode === mongo.opMsg || opCode === mongo.opQuery;
}

/** The first key of the document is the command. For these commands, its value is the collection. */
export function mongoOperation(bytes: Buffer, text: string): Operation | null {
  if (!isMongo(bytes)) return null;
  if (bytes.readUInt32LE(mongo.opCodeOffset) === mongo.opQuery)
    return /^admin\.\$cmd\0.{13}(?:hello|isMaster)\0/is.test(text.slice(20)) ? { label: 'data', access: 'read' } : null;
  const element = text.slice(mongo.documentOffset + 1);
  const [, command, collection] =
    /^(insert|update|delete|find|findAndModify|aggregate)\0.{4}([\w.]{1,64})\0/s.exec(element) ?? [];
  const isRead = command === 'find' || (command === 'aggregate' && !writingStage.test(element));
  if (command !== undefined) return { label: `${command} ${collection}`, access: isRead ? 'read' : 'write' };
  const [label] = /^[a-z]{1,32}(?=\0)/i.exec(element) ?? [];
  return label === undefined ? null : { label, access: readCommand.test(label) ? 'read' : 'write' };
}
