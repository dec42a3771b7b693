/**
 * Every rule by which the judge of writes excuses a write, asks about it, or insists on it. Within a stage, the first rule
 * whose condition holds decides. Races use the stages `owner`, `kind` and `answer`.
 *
 * Each rule has an example in test/chaos/atomic/rule-examples.ts, whose verdict changes without the rule.
 * docs/internals/design/0014-rules-of-the-judge.md gives the reasons. Pure.
 */

import {
  hasLeftover,
  hasLostExpiry,
  hasUsualLastValue,
  insertsMoreRows,
  isBesideMissingDelete,
  isJob,
  isRepeatedAmbiguously,
  isWorkDoneOnce,
  mayBeUndone,
  mayComeLater,
  storedJobFor,
  unfinishedJobFor,
  unreadCallIn,
} from '../evidence.ts';
import { isQueueCall } from '../queues.ts';
import { isOverwrite, isSameTarget } from '../writes.ts';
import type { Rule } from './rule.ts';

const undone = 'a later write may have undone it';
const leftover = "it lacks the action's id, so it may only accompany the request";

export const ruleTable = [
  // Whose write is it?
  {
    stage: 'owner',
    id: 'late-opaque',
    // An opaque write has neither id nor value, so only its time tells it from the script of a slow timer.
    when: ({ write, mayBeLate }) => write.verb === 'opaque' && write.isLate && !mayBeLate,
    effect: 'ignore',
    sentence: 'an unreadable call after the end of the action',
  },
  {
    stage: 'owner',
    id: 'queue-call',
    // A retry repeats these calls and a lost claim omits them, so only the effect of the job can be compared.
    when: ({ write, queues }) => queues.some((queue) => isQueueCall(write, queue)),
    effect: 'ignore',
    sentence: "a worker's unreadable call to its queue",
  },
  {
    stage: 'owner',
    id: 'timer',
    when: ({ write, background }) => background.hasTimer(write),
    effect: 'ignore',
    sentence: 'it recurs independently of executions',
  },
  {
    stage: 'owner',
    id: 'told-apart',
    // All opaque writes on one link look alike, so an idle poll would otherwise excuse a whole database.
    when: ({ write, background }) => background.isToldApart(write),
    effect: 'compare',
    sentence: 'the sweep has told its call from the idle ones',
  },
  {
    stage: 'owner',
    id: 'background',
    when: ({ write, background }) => background.hasWrite(write),
    effect: 'ignore',
    sentence: 'background work',
  },

  // Which kinds of writes are compared?
  {
    stage: 'kind',
    id: 'accepted',
    when: ({ write, answers }) => answers.accept.includes(write.target),
    effect: 'ignore',
    sentence: 'accepted',
  },
  {
    stage: 'kind',
    id: 'irregular',
    when: ({ write }) => !write.isRegular,
    effect: 'ignore',
    sentence: 'not in every execution',
  },
  {
    stage: 'kind',
    id: 'required',
    when: ({ write, answers }) => answers.require.includes(write.target),
    effect: 'require',
    sentence: 'required',
  },
  {
    stage: 'kind',
    id: 'purpose',
    when: ({ write }) => write.isPurpose,
    effect: 'require',
    sentence: 'the action writes nothing else',
  },
  {
    stage: 'kind',
    id: 'left-to-expect',
    when: ({ write }) => write.isLeftToExpect,
    effect: 'ignore',
    sentence: 'unreadable, so expect must check them',
  },
  {
    stage: 'kind',
    id: 'prepared-key',
    // A session may have an expiry, and the action may renew it before the delete, but a logout must still remove it.
    when: ({ write }) => write.isPrepared && write.store !== 'sql' && !write.isInOutbox,
    effect: 'compare',
    sentence: 'it deletes a key that prepare has created',
  },
  {
    stage: 'kind',
    id: 'expires',
    when: ({ write }) => write.alwaysExpires,
    effect: 'ignore',
    sentence: 'expires',
  },
  {
    stage: 'kind',
    id: 'only-times',
    when: ({ write }) => write.setsOnlyTimes,
    effect: 'ignore',
    sentence: 'it sets only times',
  },
  {
    stage: 'kind',
    id: 'may-vary',
    // `set done = case when done then false else true end` is the same statement in every execution, but not the same value.
    when: ({ write }) => write.isConstant && write.ambiguity === 'insertion',
    effect: 'compare',
    sentence: 'the server computes its value',
  },
  {
    stage: 'kind',
    id: 'constant',
    when: ({ write }) => write.isConstant,
    effect: 'ignore',
    sentence: 'the same in every execution',
  },
  {
    stage: 'kind',
    id: 'prepared',
    // An insert and a delete do not cancel each other if the delete may remove the row of `prepare`.
    when: ({ write }) => write.isPrepared && write.store === 'sql' && !write.isInOutbox,
    effect: 'compare',
    sentence: 'prepare inserts into its table',
  },
  {
    stage: 'kind',
    id: 'cancelled-by-delete',
    when: ({ write }) => write.isTemporary,
    effect: 'ignore',
    sentence: 'a delete follows, and not in atomic.require: only leftovers count',
  },
  {
    stage: 'kind',
    id: 'forwarded',
    when: ({ write }) => write.isForwarded,
    effect: 'ignore',
    sentence: ({ write }) => `the writes of ${write.server} count instead`,
  },

  // Which ignored kinds count in one execution?
  {
    stage: 'exception',
    id: 'lost-expiry',
    when: ({ write, baseline, execution }) =>
      write.exemption?.id === 'expires' && hasLostExpiry(write, baseline, execution),
    effect: 'compare',
    sentence: "a key with the action's id is left without its expiry",
  },
  {
    stage: 'exception',
    id: 'lost-clean-up',
    when: ({ write, baseline, execution }) =>
      write.exemption?.id === 'cancelled-by-delete' && hasLeftover(write, baseline, execution),
    effect: 'compare',
    sentence: 'a row remains that every execution without faults deletes',
  },

  // Which differences does an answer allow?
  {
    stage: 'answer',
    id: 'answered',
    when: ({ write, answer, answers }) => answers[answer].includes(write.target),
    effect: 'allow',
    sentence: 'your answer allows it',
  },
  {
    stage: 'answer',
    id: 'prepared-delete',
    when: ({ write, answer }) => answer === 'mayLose' && write.isPrepared && write.verb === 'delete',
    effect: 'compare',
    sentence: 'it deletes what prepare has created',
  },
  {
    stage: 'answer',
    id: 'prepared-update',
    when: ({ write, answer, missing }) => answer === 'mayRemain' && isBesideMissingDelete(write, missing),
    effect: 'compare',
    sentence: 'the row of prepare is changed, but not deleted',
  },
  {
    stage: 'answer',
    id: 'queued-job',
    when: ({ write, answer }) => answer === 'mayRepeat' && write.queuesJob,
    effect: 'compare',
    sentence: 'it queues a job, whatever its queue is called',
  },
  {
    stage: 'answer',
    id: 'default-session',
    when: ({ write }) => write.role === 'session',
    effect: 'allow',
    sentence: "it is named like a framework's sessions",
  },
  {
    stage: 'answer',
    id: 'default-read',
    when: ({ write }) => write.role === 'read',
    effect: 'allow',
    sentence: 'it is named like a read',
  },
  {
    stage: 'answer',
    id: 'vital-loss',
    when: ({ write, answer }) => write.isVital === true && answer === 'mayLose',
    effect: 'compare',
    sentence: 'the action fails if this write fails',
  },
  {
    stage: 'answer',
    id: 'vital-repetition',
    // A ledger entry with the id is doubled. A counter of requests without the id only counts the retry.
    when: ({ write, answer }) => write.isVital === true && answer === 'mayRepeat' && write.hasId,
    effect: 'compare',
    sentence: "the action fails if this write fails, and it has the action's id",
  },
  {
    stage: 'answer',
    id: 'default-bookkeeping',
    when: ({ write }) => write.role === 'bookkeeping',
    effect: 'allow',
    sentence: 'it is named like bookkeeping',
  },

  // Which differences does a job explain?
  {
    stage: 'job',
    id: 'work-done-once',
    when: ({ write, answer, baseline, all }) =>
      answer !== 'mayRemain' && isJob(write, baseline) && isWorkDoneOnce(write, all, baseline),
    effect: 'allow',
    sentence: 'the job is lost or delivered twice, but its work is done once',
  },
  {
    stage: 'job',
    id: 'default-job-state',
    when: ({ write, answer, baseline }) =>
      answer === 'mayRepeat' &&
      write.role === 'queue' &&
      baseline.outboxes.some((job) => isSameTarget(job, write) && job.kind !== write.kind),
    effect: 'allow',
    sentence: 'a job that is retried goes through its states again',
  },
  {
    stage: 'job',
    id: 'claimed-again',
    when: ({ write, answer, baseline }) =>
      answer === 'mayRepeat' &&
      !baseline.plan.require.includes(write.target) &&
      write.verb === 'update' &&
      baseline.queues.some(({ states, work }) => work.length > 0 && states[0]?.kind === write.kind),
    effect: 'allow',
    sentence: 'a job that is retried is claimed again, and its effect is compared',
  },
  {
    stage: 'job',
    id: 'comes-later',
    when: ({ write, answer, baseline, execution }) =>
      answer === 'mayLose' &&
      mayComeLater(write, baseline) &&
      (storedJobFor(write, baseline, execution) ?? unfinishedJobFor(write, baseline, execution)) !== undefined,
    effect: 'allow',
    sentence: 'it comes later, and its job is stored',
  },

  // Which differences can the wire not decide?
  {
    stage: 'question',
    id: 'required-difference',
    when: ({ write, baseline }) => baseline.plan.require.includes(write.target),
    effect: 'finding',
    sentence: 'you require it',
  },
  {
    stage: 'question',
    id: 'inseparable-requests',
    when: ({ problem }) => problem === 'inseparable',
    effect: 'question',
    type: 'requests',
    sentence: "that may be the whole work of one request, and the command's requests cannot be told apart",
  },
  {
    stage: 'question',
    id: 'unstarted-worker',
    when: ({ problem }) => problem === 'worker',
    effect: 'question',
    type: 'requests',
    sentence: 'the command may have ended before the request that starts this work',
  },
  {
    stage: 'question',
    id: 'error-in-body',
    when: ({ problem }) => problem === 'acknowledged',
    effect: 'question',
    type: 'response',
    sentence:
      'its request got a status of success with a body that may report the error; if so, let the command stop there',
  },
  {
    stage: 'question',
    id: 'stored-job',
    when: ({ write, answer, baseline, execution }) =>
      answer === 'mayLose' && storedJobFor(write, baseline, execution) !== undefined,
    effect: 'question',
    type: 'job',
    sentence: ({ write, baseline, execution }) =>
      `a job in ${storedJobFor(write, baseline, execution)?.target} may be left for later`,
  },
  {
    stage: 'question',
    id: 'unfinished-job',
    when: ({ write, answer, baseline, execution }) =>
      answer === 'mayLose' && unfinishedJobFor(write, baseline, execution) !== undefined,
    effect: 'question',
    type: 'job',
    sentence: ({ write }) => `${write.caller} was not seen to complete its job, which may be left for later`,
  },
  {
    stage: 'question',
    id: 'unread-call',
    when: ({ answer, amounts, baseline, execution }) =>
      answer === 'mayLose' && unreadCallIn(amounts, baseline, execution) !== undefined,
    effect: 'question',
    type: 'opaque',
    sentence: ({ amounts, baseline, execution }) =>
      `the relay cannot read ${unreadCallIn(amounts, baseline, execution)}`,
  },
  {
    stage: 'question',
    id: 'opaque',
    when: ({ write }) => write.verb === 'opaque',
    effect: 'question',
    type: 'opaque',
    sentence: ({ write }) => `the relay cannot read ${write.target}`,
  },
  {
    stage: 'question',
    id: 'replaced',
    when: ({ write, answer, execution }) =>
      answer === 'mayLose' &&
      execution.hasSucceeded &&
      execution.novel.some((other) => isSameTarget(other, write) && other.verb !== 'delete'),
    effect: 'question',
    type: 'undone',
    sentence: ({ write }) => `another write to ${write.target} may replace it`,
  },
  {
    stage: 'question',
    id: 'second-job',
    when: ({ write, answer, baseline }) =>
      answer === 'mayRepeat' && (isJob(write, baseline) || (write.role === 'queue' && write.verb === 'insert')),
    effect: 'question',
    type: 'job',
    sentence: 'it may be another job, or one that the worker recognizes',
  },
  {
    stage: 'question',
    id: 'inserted-again',
    when: ({ write, answer, execution }) => answer === 'mayRepeat' && insertsMoreRows(write, execution),
    effect: 'finding',
    sentence: 'the server has reported a further row for the upsert',
  },
  {
    stage: 'question',
    id: 'ambiguous-insertion',
    when: ({ write, answer, execution }) =>
      answer === 'mayRepeat' && isRepeatedAmbiguously(write, 'insertion', execution),
    effect: 'question',
    type: 'insertion',
    sentence:
      'the server does not say whether the repeated statement has inserted a second row or stored another value',
  },
  {
    stage: 'question',
    id: 'usual-last-value',
    when: ({ write, answer, execution }) => answer === 'mayRepeat' && hasUsualLastValue(write, execution),
    effect: 'question',
    type: 'undone',
    sentence: 'the last value is that of an execution without faults',
  },
  {
    stage: 'question',
    id: 'own-upsert',
    when: ({ write, answer }) =>
      answer === 'mayRepeat' && isOverwrite(write) && write.store === 'sql' && write.verb === 'put' && write.hasId,
    effect: 'question',
    type: 'upsert',
    sentence: "the upsert may only have rewritten the execution's own row",
  },
  {
    stage: 'question',
    id: 'repeated-and-deleted',
    when: ({ write, answer, baseline, execution }) =>
      answer === 'mayRepeat' && write.isTransient && !hasLeftover(write, baseline, execution),
    effect: 'question',
    type: 'undone',
    sentence: undone,
  },
  {
    stage: 'question',
    id: 'compensated',
    when: ({ write, answer, execution }) =>
      (answer === 'mayRemain' || (answer === 'mayRepeat' && !write.isTransient)) && mayBeUndone(write, execution),
    effect: 'question',
    type: 'undone',
    sentence: undone,
  },
  {
    stage: 'question',
    id: 'prepared-row-kept',
    // The execution has inserted a row and deleted one, which may be the new row instead of the one of `prepare`.
    when: ({ write, answer, execution }) =>
      answer === 'mayRemain' && write.isPrepared && !execution.remaining.some((left) => isSameTarget(left, write)),
    effect: 'question',
    type: 'undone',
    sentence: undone,
  },
  {
    stage: 'question',
    id: 'half-deleted',
    when: ({ write, answer, amounts }) => answer === 'mayRemain' && isBesideMissingDelete(write, amounts.missing),
    effect: 'finding',
    sentence: 'the row of prepare is changed, but not deleted',
  },
  {
    stage: 'question',
    id: 'leftover-overwrite',
    when: ({ write, answer }) => answer === 'mayRemain' && !write.hasId && isOverwrite(write),
    effect: 'question',
    type: 'leftover',
    sentence: leftover,
  },
  {
    stage: 'question',
    id: 'leftover-entry',
    // If no write of the action has the id, the action's own row lacks the id too.
    when: ({ write, answer, baseline }) =>
      answer === 'mayRemain' && !write.hasId && write.verb === 'insert' && baseline.writes.some(({ hasId }) => hasId),
    effect: 'question',
    type: 'leftover',
    sentence: leftover,
  },
  {
    stage: 'question',
    id: 'leftover-eviction',
    when: ({ write, answer }) =>
      answer === 'mayRemain' && !write.hasId && write.verb === 'delete' && write.store === 'redis',
    effect: 'question',
    type: 'leftover',
    sentence: leftover,
  },
  {
    stage: 'question',
    id: 'ambiguous-concatenation',
    when: ({ write, answer, execution }) =>
      answer === 'mayRepeat'
        ? isRepeatedAmbiguously(write, 'concatenation', execution)
        : answer === 'mayRemain' && write.ambiguity === 'concatenation' && !write.hasId,
    effect: 'question',
    type: 'ambiguous',
    sentence:
      'the type of the column is unknown: || appends to a text or an array, and only overwrites the keys of a JSON object',
  },
  {
    stage: 'question',
    id: 'ambiguous-operation',
    when: ({ write }) => write.ambiguity === 'operation',
    effect: 'question',
    type: 'ambiguous',
    sentence: 'only a header names the operation, which may be a read or idempotent',
  },
] as const satisfies readonly Rule[];

export type RuleId = (typeof ruleTable)[number]['id'];
