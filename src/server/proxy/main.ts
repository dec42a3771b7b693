/** Runs `etcd gateway` and `etcd grpc-proxy`. Proxies store nothing, so signals simply end them, as in etcd. */
import { interpret } from '../../base/cobra/interpret.ts';
import { usageText } from '../../base/cobra/usage.ts';
import { dieOfInterrupts } from '../interrupts.ts';
import { installCrashLogging } from '../log/crash.ts';
import { defaultLogConfig, openLogger } from '../log/open.ts';
import { notifyInit } from '../notify-init.ts';
import { isCorruption } from '../storage/bolt/errors.ts';
import { type GatewayFlags, type GrpcProxyFlags, proxyCommands } from './commands.ts';
import { startGateway } from './gateway.ts';
import { startGrpcProxy } from './grpc-proxy.ts';

/** `words` follow the program's name. Resolves when the proxy serves clients. Ends the process if it cannot. */
export async function runProxy(words: readonly string[]): Promise<void> {
  const order = interpret(proxyCommands, words);
  if (order.type === 'help') return void process.stdout.write(usageText(order.path));
  if (order.type === 'refused') fail(`Error: ${order.message}\n${usageText(order.path)}\n${order.message}`);
  if (order.type !== 'run') fail(order.message);
  const { values, args } = order.parsed;
  const logger = openLogger({ ...defaultLogConfig, level: values['debug'] === true ? 'debug' : 'info' });
  if (!logger.ok) fail(logger.error);
  installCrashLogging(logger.value, isCorruption);
  dieOfInterrupts(process);
  const log = logger.value.at('proxy/main.ts');
  log.info('Running: ', { args: ['etcd', ...words] });
  if (args.length > 0) log.warn('ignoring arguments that are not flags', { args });
  // The values were parsed by the table of their command.
  const started = await (order.action === 'gateway'
    ? startGateway(values as GatewayFlags, log)
    : startGrpcProxy(values as GrpcProxyFlags, log));
  if (started.ok) return notifyInit(process.env, log);
  logger.value.close();
  fail(started.error);
}

function fail(text: string): never {
  process.stderr.write(`${text}\n`);
  process.exit(1);
}
