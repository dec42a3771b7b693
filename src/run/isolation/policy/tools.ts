/** Recognizes the outside servers that a test may use without consent, because they keep no data of the application. Pure. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { addressesIn } from '../../../supervisor/services/moved-addresses.ts';

const dnsPort = 53;
/** Xdebug calls it without any setting. It counts only if no store is known there. */
export const xdebugPort = 9003;
/** Clients send their requests for other servers to the addresses in these variables. */
const proxyVariable = /^(?:(?:https?|all|ftp|grpc)_proxy|docker_host)$/i;
/** The settings with which a program calls its debugger: those of the JVM, debugpy, JetBrains and Xdebug. */
const debuggerPort =
  /(?:jdwp[=:]\S*address=|debugpy\b.*--connect[ =]|pydevd\b.*--port[ =]|^(?:DEBUGPY_\w+|JB_IDE)_PORT=|client_port=)(?:[^\s,]*:)?(\d+)/;

/** Returns the ports of this machine that belong to tools, by the variables and the command lines of a test. */
export function toolPorts(environments: readonly EnvironmentVariables[], commands: readonly string[]): Set<number> {
  const variables = environments.flatMap((env) => Object.entries(env));
  const proxies = variables.flatMap(([name, value = '']) => (proxyVariable.test(name) ? addressesIn(value) : []));
  const texts = [...commands, ...variables.map(([name, value]) => `${name}=${value}`)];
  return new Set([
    dnsPort,
    ...proxies.flatMap(({ host, port }) => (isLocalhost(host) ? port : [])),
    ...texts.flatMap((text) => debuggerPort.exec(text)?.slice(1).map(Number) ?? []),
  ]);
}

/** Whether a program, the script of an interpreter, or a container's image is a mail catcher or a debugger. All its ports count. */
export function isToolProgram(command: string): boolean {
  const [program = '', script = ''] = command.split(/[\0 ]+/);
  const name = /(?:^|[/.])(?:mail(?:pit|hog|catcher|dev|crab)|smtp4dev|inbucket|debugpy\/adapter)(?:$|[:@.])/i;
  return name.test(program) || (/(?:^|\/)(?:node|ruby|python|dotnet)[\d.]*$/i.test(program) && name.test(script));
}

/** Whether a mail catcher sends this greeting. MailCatcher has that of its library. A host name, which comes first, proves nothing. */
export function isCatcherGreeting(greeting: string): boolean {
  return /^220 (?:EventMachine SMTP Server|\S+ (?:Mailpit ESMTP|ESMTP MailHog|smtp4dev ready|Inbucket SMTP))/.test(
    greeting,
  );
}
