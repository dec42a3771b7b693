/** Connects to a local server that may listen on either loopback address. Another program may have the other one. */
import type { Socket, TcpNetConnectOpts } from 'node:net';

const addresses = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];
/** After Node's default of 250 ms, a full backlog or a stalled event loop would count as a refusal. */
const attemptMs = 120_000;

/** Returns options for `connect` that try both addresses, whatever `localhost` resolves to. `isIpv6First` must not reject. */
export function onLoopback(port: number, isIpv6First = Promise.resolve(false)): TcpNetConnectOpts {
  return {
    host: 'localhost',
    port,
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: attemptMs,
    lookup: (_host, _options, done) =>
      void isIpv6First.then((isSo) => done(null, isSo ? addresses.toReversed() : addresses)),
  };
}

/** If nothing listens at a local port, the kernel may choose that port as the source. The socket then connects to itself. */
export function isSelfConnected({ localAddress, localPort, remoteAddress, remotePort }: Socket): boolean {
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress;
}
