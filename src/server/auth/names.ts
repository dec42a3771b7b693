/** The names of users and roles are keys in the database. */
import { type RpcError, statusCode } from '../../etcd/grpc/status.ts';

/** bbolt takes no longer keys. */
const nameBytesMax = 32_768;

const tooLong: RpcError = {
  code: statusCode.invalidArgument,
  message: `etcdserver: names of users and roles have at most ${nameBytesMax} bytes`,
};

/**
 * Returns why no user or role can have this name, or null. Real members exit when they apply a request with a longer one, also after each
 * restart. So it must not get into the log.
 */
export function refuseLongName(name: string): RpcError | null {
  return Buffer.byteLength(name) > nameBytesMax ? tooLong : null;
}
