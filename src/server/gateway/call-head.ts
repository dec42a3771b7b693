/** Derives a call's metadata and deadline from the headers of an HTTP request, as grpc-gateway does. */
import { err, ok, type Result } from '../../base/result.ts';
import { shortened } from '../../base/text/shortened.ts';
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';
import { binaryValueFault, isBinaryValue, Metadata } from '../grpc/metadata.ts';
import { unitMs } from '../grpc/timeout.ts';

export interface CallHead {
  readonly metadata: Metadata;
  readonly deadlineMs: number | null;
}

const metadataPrefix = 'grpc-metadata-';

/**
 * Headers with the prefix "Grpc-Metadata-" become metadata without it. Authorization is passed on under its own name. The other headers
 * say nothing that a service of etcd wants to know.
 */
export function callHead(headers: Metadata): Result<CallHead, RpcError> {
  const fields: string[] = [];
  for (const [name, value] of headers.entries()) {
    const key =
      name === 'authorization' ? name : name.startsWith(metadataPrefix) ? name.slice(metadataPrefix.length) : '';
    if (!/^[a-z0-9._-]+$/.test(key)) continue;
    if (key.endsWith('-bin')) {
      if (!isBinaryValue(value)) {
        const fault = `illegal base64 data at input byte ${binaryValueFault(value)}`;
        return err(invalid(`invalid binary header ${canonical(shortened(name))}: ${fault}`));
      }
    } else if (!/^[\x20-\x7e]*$/.test(value)) continue;
    fields.push(key, value);
  }
  const timeout = headers.get('grpc-timeout') ?? '';
  const deadlineMs = timeout === '' ? null : timeoutMs(timeout);
  if (deadlineMs === undefined) return err(invalid(`invalid grpc-timeout: ${timeout}`));
  // Unlike in gRPC, 0 means that there is no deadline.
  return ok({ metadata: new Metadata(fields), deadlineMs: deadlineMs || null });
}

/** Returns undefined for a malformed timeout. Unlike gRPC, grpc-gateway allows any 64-bit number, with a sign. */
function timeoutMs(text: string): number | undefined {
  const unit = unitMs[text.slice(-1)];
  const digits = text.slice(0, -1);
  if (unit === undefined || !/^[+-]?\d+$/.test(digits)) return undefined;
  const count = Number(digits);
  return Math.abs(count) < 2 ** 63 ? count * unit : undefined;
}

/** Returns a header's name as Go writes it. */
function canonical(name: string): string {
  return name.replace(/(?:^|-)[a-z]/g, (match) => match.toUpperCase());
}

function invalid(message: string): RpcError {
  return { code: statusCode.invalidArgument, message };
}
