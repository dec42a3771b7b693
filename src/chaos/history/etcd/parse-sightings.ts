/** Reads the other lines: what watches told clients, and what is known of the members. */
import type { Fields } from '../fields.ts';
import type { History } from './history.ts';
import { type LineReader, readRange } from './parse-operations.ts';
import { messageType } from './watch-tables.ts';

export const sightingReaders: Readonly<Record<string, LineReader>> = {
  watch: readWatch,
  events: readEvents,
  progress: (history, fields, line) =>
    addMessage(history, fields, line, messageType.progress, fields.whole('revision')),
  waited: (history, fields, line) => addMessage(history, fields, line, messageType.waited, fields.whole('revision')),
  canceled: readCanceled,
  compact: (history, fields) => noteCompaction(history, fields.whole('revision')),
  hash: readHash,
  leader: ({ leaderMs }, fields) => {
    leaderMs.push(fields.time('at'));
    fields.ignore('member');
  },
};

const filterWords = ['noput', 'nodelete'];

function readWatch({ watches, watchNames, clients }: History, fields: Fields, line: number): void {
  const name = fields.name('watch');
  const filters = fields.texts('filters');
  const unknown = filters.find((filter) => !filterWords.includes(filter));
  if (watchNames.find(name) !== 0) fields.wrong('watch', `duplicate watch ${JSON.stringify(name)}`);
  if (unknown !== undefined)
    fields.wrong('filters', `expected ${filterWords.join(' or ')}, not ${JSON.stringify(unknown)}`);
  watchNames.numberOf(name);
  watches.push({
    line,
    client: clients.numberOf(fields.name('client')),
    atMs: fields.time('at'),
    range: readRange(fields),
    startRevision: fields.optionalWhole('startRevision'),
    revision: fields.optionalWhole('revision'),
    prevKv: fields.flag('prevKv'),
    noPut: filters.includes('noput'),
    noDelete: filters.includes('nodelete'),
  });
}

function readEvents(history: History, fields: Fields, line: number): void {
  const { events, keys, values } = history;
  addMessage(history, fields, line, messageType.events, 0);
  for (const event of fields.list('events')) {
    const isPut = event.word('type', ['put', 'delete']) === 'put';
    const key = keys.numberOf(event.text('key'));
    const value = isPut ? values.numberOf(event.text('value')) : 0;
    if (!isPut) event.ignore('value');
    const previous = event.has('prevValue') ? values.numberOf(event.text('prevValue')) : 0;
    events.add(key, value, event.whole('modRevision'), previous);
    event.close();
  }
}

function readCanceled(history: History, fields: Fields, line: number): void {
  const compactRevision = fields.optionalWhole('compactRevision');
  addMessage(history, fields, line, messageType.canceled, compactRevision);
  noteCompaction(history, compactRevision);
}

function addMessage(
  { watchNames, messages }: History,
  fields: Fields,
  line: number,
  type: number,
  revision: number,
): void {
  const name = fields.name('watch');
  const atMs = fields.time('at');
  const watch = watchNames.find(name) - 1;
  if (watch < 0) fields.wrong('watch', `no earlier line declares the watch ${JSON.stringify(name)}`);
  else messages.add({ watch, line, atMs, type, revision });
}

function readHash(history: History, fields: Fields, line: number): void {
  // etcd answers -1 before the first compaction.
  const compactRevision = fields.has('compactRevision') ? Math.max(fields.whole('compactRevision', -1), 0) : 0;
  noteCompaction(history, compactRevision);
  history.hashes.push({
    line,
    member: fields.name('member'),
    atMs: fields.time('at'),
    hash: fields.whole('hash'),
    revision: fields.whole('revision'),
    compactRevision,
  });
}

function noteCompaction(history: History, revision: number): void {
  history.compactRevision = Math.max(history.compactRevision, revision);
}
