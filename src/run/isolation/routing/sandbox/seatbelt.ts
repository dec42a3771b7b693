/** The sandbox of macOS, through `sandbox-exec`. */
import type { Socket } from 'node:net';
import { err, ok, type Result } from '../../../../base/result.ts';
import { runShell } from '../../../../base/shell/shell.ts';
import type { TestSockets } from '../../servers/test-sockets.ts';
import type { Denied, Mechanism } from './mechanism.ts';
import { SeatbeltLog } from './seatbelt-log.ts';

const probeTimeoutMs = 30_000;
/** `sandbox-exec` cannot set ARGV0. */
const script = 'file=$1; shift 2; exec /usr/bin/sandbox-exec -p "$0" "$file" "$@"';
const call = `/usr/bin/curl -q -s --noproxy '*'`;
const callPort = `${call} "http://127.0.0.1:$1"`;
const probeScript = `${callPort}; ${call} --unix-socket "$2" http://localhost; ${call} "http://127.0.0.1:$3"`;

/** Apple does not document the profiles, so this tries one on three listeners. The error says why the sandbox cannot be used. */
export async function openSeatbelt(testSockets: TestSockets): Promise<Result<Mechanism, string>> {
  const reached = new Set<string>();
  const listener = (name: string) => (socket: Socket) => {
    reached.add(name);
    socket.destroy();
  };
  const { port } = await testSockets.listenOnPort(listener('denied'));
  const path = await testSockets.listenOnPath(listener('denied'));
  const allowed = await testSockets.listenOnPort(listener('allowed'));
  const probe = (command: string, message: string): Promise<unknown> =>
    runShell(command, {
      cwd: '/',
      env: {},
      args: ['sh', String(port), path, String(allowed.port)],
      launcher: wrapperOf({ ports: [port], sockets: [path] }, message),
      signal: AbortSignal.timeout(probeTimeoutMs),
    }).exited;
  await probe(probeScript, 'clusterctl');
  if (reached.has('denied')) return err('sandbox-exec has let a denied connection pass');
  if (!reached.has('allowed')) return err('sandbox-exec does not work here, as within another sandbox');
  return ok({
    deniesSockets: true,
    error: 'Operation not permitted',
    code: 'EPERM',
    wrapperFor: (denied) => wrapperOf(denied, 'clusterctl'),
    async openLog() {
      const log = new SeatbeltLog(wrapperOf, port, (message) => probe(callPort, message));
      await log.calls();
      return log;
    },
    close: () => {},
  });
}

function wrapperOf(denied: Denied, message: string): readonly string[] {
  return ['/bin/sh', '-c', script, profileOf(denied, message)];
}

function profileOf({ ports, sockets }: Denied, message: string): string {
  const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;
  const deny = (filter: string): string =>
    `(deny network-outbound (remote ${filter}) (with message ${quoted(message)}))`;
  return [
    '(version 1)',
    '(allow default)',
    // A sandbox refuses setuid programs, and many tools run this one.
    '(allow process-exec (with no-sandbox) (literal "/bin/ps"))',
    // The host `localhost` would miss Java, which calls ::ffff:127.0.0.1.
    ...ports.map((port) => deny(`tcp "*:${port}"`)),
    ...sockets.map((path) => deny(`unix-socket (path-literal ${quoted(path)})`)),
  ].join(' ');
}
