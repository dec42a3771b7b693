/** The waits of `base`, without their fallback to real time: a wait on another clock would break simulated searches. */
import { withDeadline as baseWithDeadline } from '../../base/async/deadline.ts';
import { pause as basePause } from '../../base/async/pause.ts';
import { pollUntil as basePollUntil, type Polling } from '../../base/async/poll-until.ts';
import type { Clock } from '../../base/ports.ts';
import type { Result } from '../../base/result.ts';

export const pause: (...args: Required<Parameters<typeof basePause>>) => Promise<void> = basePause;

export const pollUntil: <T extends boolean | { readonly ok: boolean }>(
  poll: () => T | Promise<T>,
  polling: Polling & { readonly clock: Clock },
) => Promise<T> = basePollUntil;

export const withDeadline: <T>(
  ...args: Required<Parameters<typeof baseWithDeadline<T>>>
) => Promise<Result<T, string>> = baseWithDeadline;
