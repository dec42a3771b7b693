/** The verbs that inject no fault, but heal or list the active ones. The controller carries them out. Pure. */
import { listOf, text } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import type { CommandOn, Verb } from '../model/kind.ts';
import { targetField, whom, withTarget } from '../model/words.ts';

export const resume: Verb<CommandOn<'resume'>> = {
  type: 'resume',
  usage: 'resume NAME',
  summary: 'Continue a paused process',
  operands: 'targets',
  takesAll: true,
  fields: { target: targetField },
  parse: (words) => withTarget(words, whom, { type: 'resume' }),
  format: ({ target }) => [target],
};

export const heal: Verb<{ readonly type: 'heal'; readonly ids: readonly string[] | 'all' }> = {
  type: 'heal',
  usage: 'heal ID…',
  summary: 'End active faults',
  example: 'heal --all',
  operands: 'faults',
  flags: { all: { summary: 'All active faults' } },
  fields: { ids: (value, at) => (value === 'all' ? ok(value) : listOf(text(/./, 'the id of a fault'))(value, at)) },
  parse({ operands, flags }) {
    const ids = [...new Set(operands)];
    if (flags.has('all') && ids.length > 0) return err('--all cannot be used with fault ids: pass one or the other');
    if (flags.has('all') || (ids.length === 1 && ids[0] === 'all')) return ok({ type: 'heal', ids: 'all' });
    return ids.length === 0 ? err('missing fault id: use heal f1, or heal --all') : ok({ type: 'heal', ids });
  },
  format: ({ ids }) => (ids === 'all' ? ['--all'] : ids),
};

export const list: Verb<{ readonly type: 'list' }> = {
  type: 'list',
  usage: 'list',
  summary: 'List the active faults',
  fields: {},
  parse: ({ operands }) => (operands.length > 0 ? err('expected no arguments') : ok({ type: 'list' })),
  format: () => [],
};
