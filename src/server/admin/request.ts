/** Parses the requests of the admin socket, and the file of orders beside it. An error names the field that is wrong. */
import {
  anyListOf,
  anyNumber,
  anyText,
  atLeast,
  type Check,
  flag,
  integerFrom,
  oneOf,
  orElse,
  orNull,
  parseObject,
} from '../../base/json/json-check.ts';
import { err, type Result } from '../../base/result.ts';
import { type AdminCommands, type AdminRequest, cutModes } from '../../etcd/admin-protocol.ts';

const linkRules = anyListOf(
  atLeast({
    peer: anyText,
    direction: oneOf(['in', 'out'] as const),
    cut: orNull(oneOf(cutModes)),
    delayMs: anyNumber,
    jitterMs: anyNumber,
    responseDelayMs: orElse(anyNumber, undefined),
    loss: anyNumber,
    messages: orElse(anyListOf(anyText), null),
  }),
);
const diskRule = orElse(
  atLeast({ syncDelayMs: anyNumber, syncError: orElse(anyText, null), isFull: orElse(flag, false) }),
  null,
);
const clockRule = orElse(atLeast({ jumpMs: anyNumber, strobeMs: anyNumber, rate: anyNumber }), null);

const head = <Op extends string>(op: Op) => ({ id: anyNumber, op: oneOf([op]) });
const requests: Readonly<Record<AdminRequest['op'], Check<AdminRequest>>> = {
  'set-links': atLeast({ ...head('set-links'), rules: linkRules }),
  'set-disk': atLeast({ ...head('set-disk'), rule: diskRule }),
  'set-clock': atLeast({ ...head('set-clock'), rule: clockRule }),
  'lose-power': atLeast(head('lose-power')),
  status: atLeast({
    ...head('status'),
    everyMs: orElse(integerFrom(0, Number.MAX_SAFE_INTEGER), 0),
    log: orElse(flag, undefined),
  }),
  'move-leader': atLeast({ ...head('move-leader'), to: anyText }),
  messages: atLeast({ ...head('messages'), on: flag }),
  probe: atLeast({ ...head('probe'), peers: anyListOf(anyText) }),
};

/** Parses one line. The error contains the request's id, if there is one, so that it can be answered. */
export function parseAdminRequest(line: string): Result<AdminRequest, { readonly id: number; readonly error: string }> {
  const value = parseObject(line);
  if (value === null) return err({ id: 0, error: 'a request is a JSON object on one line' });
  const { id, op } = value;
  if (typeof id !== 'number') return err({ id: 0, error: 'a request has a number for its id' });
  const [, check] = Object.entries(requests).find(([name]) => name === op) ?? [];
  const request = check?.(value, 'request') ?? err(`unknown op ${JSON.stringify(op)}`);
  return request.ok ? request : err({ id, error: request.error });
}

/** Parses the file of orders that a member reads at its start. */
export function parseAdminOrders(text: string): Result<AdminCommands, string> {
  return atLeast({ links: linkRules, disk: diskRule, clock: clockRule })(parseObject(text), 'orders');
}
