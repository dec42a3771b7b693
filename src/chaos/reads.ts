/** Tells whether a call only reads. A call that is not known to be a read may change something. Pure. */
import type { CallHead } from '../faults/model/call.ts';

const readPatterns = [
  /^(?:GET|HEAD|OPTIONS) \//,
  // A `select` without a table calls a function, which may write.
  /^(?:select from .*|prepare .*|show|explain|begin|start|savepoint|release|use|deallocate|connect|ping|pong)$/i,
  /^(?:M?GETS?|EXISTS|P?TTL|TYPE|STRLEN|KEYS|INFO|TIME|(?:UN)?WATCH|MULTI|[HSZ]?SCAN|[HLX]LEN|[SZ]CARD|LINDEX)$/i,
  /^(?:HM?GET|HGETALL|HEXISTS|HKEYS|HVALS|SMEMBERS|SISMEMBER|ZSCORE|ZCOUNT|ZRANK|[LXZ](?:REV)?RANGE(?:BYSCORE)?)$/,
  /^(?:find .*|getMore|count|distinct|hello|isMaster|ehlo)$/i,
  /^(?:KV\/Range|Lease\/LeaseTimeToLive|Cluster\/MemberList|Maintenance\/Status|Health\/Check)$/,
];
/** The label of a pipeline ends after this many commands, so a write may follow them. */
const labelledCommandsMax = 3;
/** A label describes only this much of a request, so a write may follow. */
const labelledBytesMax = 8_192;

export function isKnownRead({ label, requestBytes, hidesWrite }: CallHead): boolean {
  return isRead(label) && requestBytes <= labelledBytesMax && hidesWrite !== true;
}

function isRead(label: string): boolean {
  const commands = label.split(', ');
  return (
    commands.length < labelledCommandsMax &&
    commands.every((command) => readPatterns.some((pattern) => pattern.test(command)))
  );
}

/** Unlike `!isRead`, this is false for unlabelled calls, the upkeep of a session, and waits for a job. */
export function isKnownWrite(label: string): boolean {
  return (
    !isRead(label) &&
    !/^(?:TLS|data|message|execute|query|select|set|reset|discard|rollback|commit|reserve|B[LRZ]\w+|XREAD\w*)$/.test(
      label,
    )
  );
}
