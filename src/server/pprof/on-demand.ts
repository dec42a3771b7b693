/** `--enable-pprof`. The profiler's code is loaded at the first request for it, so that the flag does not slow down a start. */
import type { Exchange } from '../gateway/exchange.ts';
import type { Logger } from '../log/logger.ts';

/** Returns a function that answers a request and returns true if it is for a page below /debug/pprof/. */
export function profilePages(logger: Logger): (exchange: Exchange) => boolean {
  logger.info('pprof is enabled', { path: '/debug/pprof' });
  return (exchange) => {
    const isOwn = /^\/debug\/pprof(?:[/?]|$)/.test(exchange.target);
    if (isOwn) void import('./pages.ts').then(({ answerProfile }) => answerProfile(exchange));
    return isOwn;
  };
}
