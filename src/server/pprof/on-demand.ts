/** `--enable-pprof`. The profiler's code is loaded at the first request for it, so that the flag does not slow down a start. */
import { messageOf } from '../../base/thrown.ts';
import { errorAnswer } from '../gateway/answer.ts';
import { type Exchange, respond } from '../gateway/exchange.ts';
import type { Logger } from '../log/logger.ts';

/** Returns a function that answers a request and returns true if it is for a page below /debug/pprof/. */
export function profilePages(logger: Logger): (exchange: Exchange) => boolean {
  logger.info('pprof is enabled', { path: '/debug/pprof' });
  return (exchange) => {
    const isOwn = /^\/debug\/pprof(?:[/?]|$)/.test(exchange.target);
    if (!isOwn) return false;
    void import('./pages.ts').then(
      ({ answerProfile }) => answerProfile(exchange),
      (error: unknown) => respond(exchange, errorAnswer(500, `Could not load the profiler: ${messageOf(error)}`), {}),
    );
    return true;
  };
}
