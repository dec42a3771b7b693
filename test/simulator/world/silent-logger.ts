/** A logger that discards all lines, for members and tests. */
import type { Logger } from '../../../src/server/log/logger.ts';

const nothing = (): void => undefined;

export const silentLogger: Logger = {
  level: 'fatal',
  enabled: () => false,
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
  fatal: nothing,
  named: () => silentLogger,
  at: () => silentLogger,
};
