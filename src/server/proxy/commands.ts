/** The command lines of `etcd gateway` and `etcd grpc-proxy`, with the flags and defaults of etcd 3.6.5. */
import { defineCommand } from '../../base/cobra/command.ts';
import {
  boolFlag,
  durationFlag,
  type FlagValues,
  intFlag,
  listFlag,
  stringFlag,
  uintFlag,
} from '../../base/cobra/flags.ts';

const commonFlags = {
  'listen-addr': stringFlag('127.0.0.1:23790', 'host:port on which clients are served'),
  endpoints: listFlag(['127.0.0.1:2379'], 'client addresses of the members'),
  'discovery-srv': stringFlag('', 'DNS domain whose SRV records name the members'),
  'discovery-srv-name': stringFlag('', 'suffix of the SRV service name'),
  'insecure-discovery': boolFlag(false, 'also use SRV records of members without TLS'),
};

const gatewayFlags = {
  ...commonFlags,
  'retry-delay': durationFlag(60_000, 'how long a member that could not be reached is left out'),
  'trusted-ca-file': stringFlag('', 'only has to be readable: clients check the certificates of members themselves'),
};

const grpcProxyFlags = {
  ...commonFlags,
  'endpoints-auto-sync-interval': durationFlag(0, 'how often to ask the cluster for its members; 0s for never'),
  namespace: stringFlag('', 'prefix that is put before all keys'),
  'advertise-client-url': stringFlag('127.0.0.1:23790', 'address that the member list shows; empty for the members'),
  'resolver-prefix': stringFlag('', 'prefix of the keys under which proxies register, so that each lists all'),
  'resolver-ttl': intFlag('int', 0, 'seconds for which a registration outlives its proxy'),
  'max-send-bytes': intFlag('int', 1_572_864, 'largest request that is passed on'),
  'max-recv-bytes': intFlag('int', 2 ** 31 - 1, 'largest response that is accepted from a member'),
  'max-concurrent-streams': uintFlag('uint', 2 ** 32 - 1, 'most calls at a time on one connection of a client'),
  'dial-keepalive-time': durationFlag(0, 'silence after which a member is pinged; 0s for never'),
  'dial-keepalive-timeout': durationFlag(20_000, "time to wait for a member's answer to a ping"),
  'permit-without-stream': boolFlag(false, 'also ping members while there are no calls'),
  'grpc-keepalive-min-time': durationFlag(5_000, "shortest time between a client's pings"),
  'grpc-keepalive-interval': durationFlag(7_200_000, 'silence after which a client is pinged; 0s for never'),
  'grpc-keepalive-timeout': durationFlag(20_000, "time to wait for a client's answer to a ping"),
  cacert: stringFlag('', "authorities of the members' certificates"),
  cert: stringFlag('', 'certificate that is shown to members; it must have no common name'),
  key: stringFlag('', 'key of --cert'),
  'insecure-skip-tls-verify': boolFlag(false, 'accept any certificate from members'),
  'cert-file': stringFlag('', 'certificate that is shown to clients'),
  'key-file': stringFlag('', 'key of --cert-file'),
  'trusted-ca-file': stringFlag('', 'clients need a certificate from one of these authorities'),
  'client-crl-file': stringFlag('', 'list of revoked client certificates'),
  'auto-tls': boolFlag(false, 'show clients a self-signed certificate'),
  'self-signed-cert-validity': uintFlag('uint', 1, 'years for which that certificate is valid'),
  'data-dir': stringFlag('default.proxy', 'where that certificate is kept'),
  'listen-cipher-suites': listFlag([], 'cipher suites that clients may use'),
  'tls-min-version': stringFlag('TLS1.2', 'oldest version for clients: TLS1.2 or TLS1.3'),
  'tls-max-version': stringFlag('', 'newest version for clients: TLS1.2 or TLS1.3'),
  'metrics-addr': stringFlag('', 'URL on which metrics and health are served as well'),
  'enable-pprof': boolFlag(false, 'serve profiles below /debug/pprof/'),
  debug: boolFlag(false, 'also log lines of the level debug'),
  'experimental-enable-grpc-logging': boolFlag(false, 'log each call, without its keys and values'),
  'experimental-serializable-ordering': boolFlag(false, 'never answer a read with an older revision than before'),
  'experimental-leasing-prefix': stringFlag('', 'not supported'),
};

export type CommonFlags = FlagValues<typeof commonFlags>;
export type GatewayFlags = FlagValues<typeof gatewayFlags>;
export type GrpcProxyFlags = FlagValues<typeof grpcProxyFlags>;

const command = defineCommand<'gateway' | 'grpc-proxy'>;

export const proxyCommands = command({
  use: 'etcd',
  summary: 'Runs a member or a proxy',
  commands: [
    command({
      use: 'gateway <subcommand>',
      summary: "Passes each client's TCP connection on to a member",
      commands: [command({ use: 'start', summary: 'Starts the gateway', flags: gatewayFlags, action: 'gateway' })],
    }),
    command({
      use: 'grpc-proxy <subcommand>',
      summary: "Passes clients' gRPC calls on to the members, and lets them share watches",
      commands: [
        command({ use: 'start', summary: 'Starts the gRPC proxy', flags: grpcProxyFlags, action: 'grpc-proxy' }),
      ],
    }),
  ],
});
