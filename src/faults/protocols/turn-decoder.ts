/**
 * The decoder for any protocol: a call begins when the caller sends after the server has. Messages within such a turn
 * are further calls. Pure.
 */
import type { CallHead, Operation } from '../model/call.ts';
import type { CallDecoder, Command, Mark } from './decoder.ts';
import { operationOf } from './recognize.ts';

/** RFC 8446 §5.1. */
const recordType = { changeCipherSpec: 20, handshake: 22, applicationData: 23 } as const;
const recordHeaderBytes = 5;
/** An alert of TLS 1.3, such as close_notify, looks like application data of this size. */
const alertBytes = 19;

export class TurnDecoder implements CallDecoder {
  readonly #prepared = new Map<string, Operation>();
  readonly #epoch: () => number;
  /** The epoch in which the caller last sent. */
  #sentEpoch: number | null = null;
  #pending: (CallHead & { readonly commands: string[]; access: Operation['access'] }) | null = null;
  #isCallersTurn: boolean;
  /** Whether the next encrypted record is the Finished message of TLS 1.3. */
  #awaitsFinished = false;

  /** `isMidRequest`: the last bytes on the connection came from the caller. `epoch` is that of the ledger. */
  constructor(isMidRequest = false, epoch = () => 0) {
    this.#epoch = epoch;
    this.#isCallersTurn = !isMidRequest;
  }

  up(chunk: Buffer, commands?: readonly Command[]): readonly Mark[] {
    const beginsTurn = this.#isCallersTurn;
    const marks = beginsTurn ? [...this.#readTurn(chunk)] : [];
    // The boundaries of an unknown protocol's messages are invisible, but a new action does not continue an old message.
    if (!beginsTurn && commands === undefined && this.#sentEpoch !== this.#epoch() && !isTlsControl(chunk))
      marks.push({
        type: 'request',
        offset: 0,
        call: { label: 'message', access: 'unknown', requestBytes: chunk.length, isMessage: true },
      });
    this.#sentEpoch = this.#epoch();
    for (const { name, message, hidesWrite } of commands ?? []) {
      if (hidesWrite && this.#pending?.access === 'read') this.#pending.access = 'unknown';
      if (name === undefined) continue;
      if (message !== undefined) {
        const { label, offset, bytes } = message;
        // A filter that selects the turn must not count its first message again.
        const names = beginsTurn && offset === 0 ? [] : [name];
        const call = { label, access: 'write', requestBytes: bytes, isMessage: true, commands: names } as const;
        marks.push({ type: 'request', offset, call });
      } else if (this.#pending?.commands.includes(name) === false) this.#pending.commands.push(name);
    }
    return marks;
  }

  #readTurn(chunk: Buffer): readonly Mark[] {
    if (isTlsRecord(chunk, 0)) return this.#readRecords(chunk);
    const operation = operationOf(chunk, this.#prepared);
    return operation === null ? [] : [this.#begin(0, { ...operation, requestBytes: chunk.length })];
  }

  down(chunk: Buffer): readonly Mark[] {
    const call = this.#pending;
    this.#pending = null;
    this.#isCallersTurn = true;
    return call === null ? [] : [{ type: 'response', offset: 0, call, bytes: chunk.length }];
  }

  /** Skips handshakes and alerts, so that a call has the same number on a new connection as on an old one. */
  #readRecords(chunk: Buffer): readonly Mark[] {
    const marks: Mark[] = [];
    for (let offset = 0; isTlsRecord(chunk, offset);) {
      const requestBytes = chunk.readUInt16BE(offset + 3);
      const end = Math.min(chunk.length, offset + recordHeaderBytes + requestBytes);
      const isData = chunk[offset] === recordType.applicationData;
      // TLS 1.2 sends further handshake records after the ClientHello, whose type is 1.
      if (chunk[offset] === recordType.handshake)
        this.#awaitsFinished = chunk[offset + recordHeaderBytes] === 1 && chunk[offset + recordHeaderBytes + 1] === 0;
      else if (isData && this.#awaitsFinished) {
        this.#awaitsFinished = false;
        marks.push({ type: 'handshake', offset: end });
      } else if (isData && requestBytes !== alertBytes)
        return [...marks, this.#begin(offset, { label: 'TLS', access: 'unknown', requestBytes })];
      offset = end;
    }
    return marks;
  }

  #begin(offset: number, head: CallHead): Mark {
    const call = { ...head, commands: [] };
    this.#pending = call;
    this.#isCallersTurn = false;
    return { type: 'request', offset, call };
  }
}

function isTlsControl(chunk: Buffer): boolean {
  return isTlsRecord(chunk, 0) && (chunk[0] !== recordType.applicationData || chunk.readUInt16BE(3) === alertBytes);
}

export function isTlsRecord(chunk: Buffer, offset: number): boolean {
  if (offset + recordHeaderBytes > chunk.length) return false;
  const [type, version] = [chunk.readUInt8(offset), chunk.readUInt16BE(offset + 1)];
  const isKnownType = type >= recordType.changeCipherSpec && type <= recordType.applicationData;
  return isKnownType && version >= 0x0301 && version <= 0x0303;
}
