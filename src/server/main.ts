/** The `etcd` command: reads its flags, runs a member or a proxy, and ends the process in the way that fits the reason. */

import { readTextFile, yamlBytesMax } from '../base/files/text-file.ts';
import { launch } from '../base/launch/handover.ts';
import { nodeClock } from '../base/node-ports.ts';
import { parseCommand } from './config/command.ts';
import type { EtcdConfig } from './config/config.ts';
import { logAndExit, startLogging } from './config/startup.ts';
import { logEnd, logInterrupt, logNotStarted } from './ending.ts';
import { closeOnInterrupt, dieOfInterrupts } from './interrupts.ts';
import { installCrashLogging } from './log/crash.ts';
import type { RootLogger } from './log/logger.ts';
import { isCorruption } from './storage/bolt/errors.ts';

async function main(): Promise<void> {
  const command = await parseCommand({
    program: 'etcd',
    args: process.argv.slice(2),
    environment: process.env,
    readFile: (path) => readTextFile(path, yamlBytesMax).text,
  });
  switch (command.type) {
    case 'version':
      process.stdout.write(command.text);
      return;
    case 'help':
      process.stderr.write(command.usage);
      process.stdout.write(command.text);
      return;
    case 'usageError':
      process.stderr.write(command.text);
      process.exitCode = command.exitCode;
      return;
    case 'subcommand':
      return (await import('./proxy/main.ts')).runProxy([command.name, ...command.args]);
    case 'invalid':
      process.exitCode = logAndExit(command).exitCode;
      return;
    case 'run': {
      const started = startLogging(command.config.log, command.lines);
      if (started.type === 'exit') process.exitCode = started.exitCode;
      else await run(command.config, started.logger);
    }
  }
}

async function run(config: EtcdConfig, logger: RootLogger): Promise<void> {
  installCrashLogging(logger, isCorruption);
  const outlive = dieOfInterrupts(process);
  const log = logger.at('main.ts');
  // Imported only now, so that commands that answer at once do not wait for the member's code to load.
  const { startEtcdServer } = await import('./etcd-server.ts');
  const { notifyInit } = await import('./notify-init.ts');
  const { collectWhenIdle } = await import('./idle-memory.ts');
  const started = await startEtcdServer(config, logger);
  if (!started.ok) {
    const exitCode = logNotStarted(logger, started.error);
    logger.close();
    process.exit(exitCode);
  }
  const server = started.value;
  closeOnInterrupt(process, async (signal) => {
    logInterrupt(logger, signal);
    await server.stop().finally(() => logger.flush());
  });
  outlive();
  void server.ready.then(() => notifyInit(process.env, log));
  void server.ready.then(() => launch().warmedUp());
  collectWhenIdle(nodeClock);
  const reason = await server.ended;
  const exitCode = logEnd(logger, reason);
  if (reason.type === 'removed') await server.stop();
  logger.close();
  process.exit(exitCode);
}

main().catch((error: unknown) => {
  // Either there is no logger yet, or a bug on the way to it. The output is still one JSON line, and the exit code is still not 0.
  process.stderr.write(
    `${JSON.stringify({ level: 'fatal', ts: new Date().toISOString(), caller: 'main.ts', msg: String(error) })}\n`,
  );
  process.exit(2);
});
