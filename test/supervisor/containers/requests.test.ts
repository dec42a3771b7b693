/** Which requests of clients wait for others. */
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { ComposeTurns } from '../../../src/supervisor/containers/compose-turns.ts';
import { parseContainer } from '../../../src/supervisor/containers/container.ts';
import { DockerEngine } from '../../../src/supervisor/containers/docker-engine.ts';
import type { Exchange } from '../../../src/supervisor/containers/engine-socket.ts';
import { OwnedContainers } from '../../../src/supervisor/containers/owned-containers.ts';

const never = new Promise<never>(() => {});

function exchange(line: string, responded: Exchange['responded'] = never): Exchange {
  const [method = '', path = '', query = ''] = line.split(/[ ?]/);
  return { method, path, query, isByCompose: true, responded, closed: never, isOpen: () => true };
}

const waits = (admitted: Promise<unknown>) => Promise.race([admitted.then(() => false), setImmediate(true)]);

it('holds only the requests about a container while that container starts', async () => {
  class Engine extends DockerEngine {
    override inspect = async (Id: string) => ok(parseContainer({ Id, State: { Status: 'created' } }));
  }
  const owned = new OwnedContainers(new Engine('/nonexistent'), 'true', () => {});
  const started = Promise.withResolvers<void>();
  onTestFinished(() => owned.end());
  await owned.onRequest(exchange('POST /containers/a/attach'));
  await owned.onRequest(
    exchange(
      'POST /containers/a/start',
      started.promise.then(() => null),
    ),
  );
  const requests = ['GET /events', 'POST /containers/b/attach', 'POST /containers/b/start', 'GET /containers/a/logs'];
  const admitted = requests.map((line) => owned.onRequest(exchange(line, Promise.resolve(null))));
  expect(await Promise.all(admitted.map(waits))).toEqual([false, false, false, true]);
  started.resolve();
  expect(await admitted.at(-1)).toBe(true);
});

it('owns a container that another entry starts after Compose has attached to it', async () => {
  let Running = false;
  class Engine extends DockerEngine {
    override inspect = async (Id: string) => ok(parseContainer({ Id, State: { Status: 'created', Running } }));
  }
  const owned = new OwnedContainers(new Engine('/nonexistent'), 'true', () => {});
  onTestFinished(() => owned.end());
  for (const line of ['POST /containers/db/attach', 'GET /events']) await owned.onRequest(exchange(line));
  expect([await owned.followed(), owned.all]).toEqual([[], []]);
  Running = true;
  await owned.followed();
  expect(owned.all).toMatchObject([{ id: 'db', state: 'running' }]);
  Running = false;
  await owned.survivors();
});

describe('the turns of Compose', () => {
  const listing = (project: string) =>
    `GET /containers/json?filters=${encodeURIComponent(`{"label":{"com.docker.compose.project=${project}":true}}`)}`;

  it.each([
    [listing('shop'), 'POST /containers/create', listing('shop'), listing('blog')],
    ['GET /networks/shop_default', 'POST /networks/create', listing('shop'), 'GET /networks/blog_default'],
  ])('last from %s until after %s', async (look, create, next, unrelated) => {
    const turns = new ComposeTurns();
    const admit = (tag: string, line: string) => turns.admit(tag, exchange(line));
    const tags = ['first', 'second', 'other'];
    for (const tag of tags) turns.expect(tag);
    onTestFinished(() => void tags.map((tag) => turns.expect(tag)));
    await admit('first', look);
    const second = admit('second', look);
    await admit('first', create);
    const others = [admit('other', unrelated), admit('creates nothing', look)];
    expect(await Promise.all([second, ...others].map(waits))).toEqual([true, false, false]);
    await admit('first', next);
    expect(await waits(second)).toBe(false);
  });
});
