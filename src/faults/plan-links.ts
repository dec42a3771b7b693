/** Plans faults on links. Pure. */
import { ok, type Result } from '../base/result.ts';
import type { FaultCommand } from './command.ts';
import { cutOf } from './cut.ts';
import type { UntimedPlan } from './effects.ts';
import type { LinkRule } from './link-backend.ts';
import { type ChosenLinks, chosenLinks, type Link } from './links.ts';
import type { TargetResolver } from './target-resolver.ts';
import { formatMs, formatShare } from './words.ts';

export type LinkCommand = Extract<FaultCommand, { type: 'partition' | 'delay' | 'loss' }>;

export function planLinkFault(command: LinkCommand, resolver: TargetResolver): Result<UntimedPlan, string> {
  if (command.type === 'partition') return planPartition(command, resolver);
  const links = chosenLinks(command.links, resolver);
  if (!links.ok) return links;
  const { messages } = command;
  if (command.type === 'delay') {
    const { delayMs, jitterMs } = command;
    const amount = jitterMs === 0 ? formatMs(delayMs) : `${formatMs(delayMs)}±${formatMs(jitterMs)}`;
    return ok(planLinks(links.value, { delayMs, jitterMs }, messages, `delay ${amount}`, `late by ${amount}`));
  }
  const amount = formatShare(command.share);
  const text = `losing ${amount} of all messages`;
  return ok(planLinks(links.value, { loss: command.share }, messages, `loss ${amount}`, text));
}

function planLinks(
  { links, flags, where }: ChosenLinks,
  rule: Partial<Pick<LinkRule, 'delayMs' | 'jitterMs' | 'loss'>>,
  messages: readonly string[] | null,
  command: string,
  effect: string,
): UntimedPlan {
  const types = messages === null ? '' : ` (${messages.join(', ')})`;
  return {
    command: `${command}${flags}${messagesFlag(messages)}`,
    text: `${where}: ${effect}${types}`,
    targets: [...new Set(links.flatMap(({ from, to }) => [from, to]))],
    effect: { type: 'links', rules: links.map((link) => ruleOf(link, rule, messages)) },
  };
}

function ruleOf(link: Link, rule: Partial<LinkRule>, messages: readonly string[] | null): LinkRule {
  const whole = { cut: false, mode: 'hold', delayMs: 0, jitterMs: 0, loss: 0 } as const;
  return { ...link, ...whole, ...rule, ...(messages !== null && { messages }) };
}

function messagesFlag(messages: readonly string[] | null): string {
  return messages === null ? '' : ` --messages ${messages.join(',')}`;
}

function planPartition(
  { partition, mode, messages }: Extract<FaultCommand, { type: 'partition' }>,
  resolver: TargetResolver,
): Result<UntimedPlan, string> {
  const cut = cutOf(partition, resolver);
  if (!cut.ok) return cut;
  const { links, flags, text, targets } = cut.value;
  if (links.length === 0) return { ok: false, error: 'that would cut no link' };
  const types = messages === null ? '' : ` (${messages.join(', ')} only)`;
  return ok({
    command: `partition ${flags}${mode === 'hold' ? '' : ` --mode ${mode}`}${messagesFlag(messages)}`,
    text: `${text}${types}`,
    targets,
    effect: { type: 'links', rules: links.map((link) => ruleOf(link, { cut: true, mode }, messages)) },
  });
}
