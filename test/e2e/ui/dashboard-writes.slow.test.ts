/**
 * With the default `recovery`, compares the dashboard's title with real puts, from the start of each fault that its keys offer until
 * the title has settled.
 */
import { expect, it, onTestFinished } from 'vitest';
import { faultWords } from '../../../src/faults/planning/parse.ts';
import { isMember, type Member, type Observation } from '../../../src/supervisor/observe/model.ts';
import { isWhole, leaderIn } from '../../../src/ui/tour/cluster-view.ts';
import { abilityOf } from '../../../src/ui/view-model/ability.ts';
import { type ActionBinding, type Choice, intentOf } from '../../../src/ui/view-model/actions.ts';
import { TestClient } from '../../support/clients/client.ts';
import { until } from '../../support/until.ts';
import { detachedCluster } from './detached-cluster.ts';
import { heal, joinRun, type Run } from './joined-run.ts';

const electionFlags = '--etcd-flags=--heartbeat-interval 40 --election-timeout 400';
/** A put counts only if the title is the same from this long before it until its end, because reports take time. */
const marginMs = 300;
/** Longer than an election, so that a put which only waits for one succeeds. */
const putTimeoutMs = 1_500;

/** Each key is pressed with the leader selected. Of its choices, those with these labels cover each kind. */
const keys: readonly (readonly [ActionBinding, RegExp])[] = [
  ['kill', /./],
  ['kill-leader', /./],
  ['pause', /./],
  ['move-leader', /etcd/],
  ['partition', /Isolate etcd|minority|majority|Nobody hears|hears nobody|halves/],
  ['delay', /^(?:20ms|2s)$/],
  ['loss', /^50/],
  ['disk', /5s|EIO|full/],
];

it('says of writes what a client sees, under each fault of the keys', { timeout: 400_000 }, async () => {
  const { start, controlFolder } = await detachedCluster(3, '');
  await start(electionFlags);
  const run = await joinRun(controlFolder);
  for (const [key, labels] of keys) {
    const choices = async () => {
      await until(() => isWhole(run.observation()));
      return choicesOf(key, run.observation()).filter(({ label }) => labels.test(label));
    };
    const { length } = await choices();
    expect(length, key).toBeGreaterThan(0);
    for (let at = 0; at < length; at++) {
      let words = '';
      // A busy machine can cause an election at any time, which may leave the choice without a target.
      await until(async () => {
        const fault = (await choices())[at]?.action.fault;
        words = fault == null ? '' : faultWords(fault).join(' ');
        return words !== '' && run.fault(words);
      });
      await expectTrueTitles(run, words);
      await heal(run);
    }
  }
});

it('says that a stopping leader leads, and why it has not stopped yet', async () => {
  const { start, clusterctl, controlFolder } = await detachedCluster(3, '');
  await start();
  const run = await joinRun(controlFolder);
  await until(() => isWhole(run.observation()));
  const { name, member } = leaderIn(run.observation()) ?? expect.unreachable();
  const watching = new AbortController();
  onTestFinished(() => watching.abort());
  const body = JSON.stringify({ create_request: { key: btoa('key') } });
  const watch = await fetch(`${member.clientUrl}/v3/watch`, { method: 'POST', body, signal: watching.signal });
  await watch.body?.getReader().read();

  const stopping = clusterctl('stop', name);
  await until(() => titleOf(run) === '2 of 3 connected, 1 stopping: writes work', { what: () => titleOf(run) });
  expect((await clusterctl('wait', '--for', 'leader')).exitCode).toBe(0);
  expect((await clusterctl('status', '--cluster')).stdout).toMatch(
    new RegExp(`^${name} +leader.*^${name} is stopping`, 'ms'),
  );
  await expectTrueTitles(run, 'stop');
  expect((await stopping).stderr).toMatch(new RegExp(`${name} is stopping.*clients`));
});

function choicesOf(key: ActionBinding, observation: Observation): readonly Choice[] {
  const intent = intentOf(key, leaderIn(observation), observation);
  if (intent.type === 'nothing') return [];
  return intent.type === 'do' ? [intent.choice] : intent.choices;
}

function titleOf(run: Run): string {
  return abilityOf(run.observation())?.text ?? '';
}

/** Sends puts to all members until one round has a single title. Fails if the title is false in three rounds. */
async function expectTrueTitles(run: Run, fault: string): Promise<void> {
  const members = run.observation().processes.filter(isMember);
  const clients = members.map(({ member }) => new TestClient(member.clientUrl));
  // A member's role can change without the title, as when a cut of the leader's link to one follower deposes it.
  const stateOf = () => `${titleOf(run)} ${run.observation().processes.filter(isMember).map(roleOf)}`;
  let [state, sinceMs] = [stateOf(), performance.now()];
  const sampling = setInterval(() => {
    if (stateOf() !== state) [state, sinceMs] = [stateOf(), performance.now()];
  }, 10);
  const put = (client: TestClient) =>
    client.put('key', 'value', putTimeoutMs).then(
      ({ ok }) => ok,
      () => false,
    );
  let falseRounds = 0;
  try {
    const isTrue = async () => {
      const [title, sentMs] = [titleOf(run), performance.now()];
      // Such a title promises nothing.
      if (/may hold up|check failed/.test(title)) return true;
      if (title.endsWith('may fail') || sentMs - sinceMs < marginMs) return false;
      const acknowledged = (await Promise.all(clients.map(put))).filter(Boolean).length;
      if (sinceMs > sentMs - marginMs) return false;
      const promised = title.endsWith('writes work') ? Number(/(\d) of 3/.exec(title)?.[1]) : 0;
      if (promised === 0 ? acknowledged === 0 : acknowledged >= promised) return true;
      // A busy machine can make a put time out once.
      expect(++falseRounds, `under ${fault}: "${title}", but ${acknowledged} members acknowledge a put`).toBeLessThan(
        3,
      );
      return false;
    };
    await until(isTrue, { what: () => `a true title under ${fault}: ${titleOf(run)}`, everyMs: 20 });
  } finally {
    clearInterval(sampling);
    for (const client of clients) client.close();
  }
}

function roleOf({ state, member }: Member): string {
  return `${state} ${member.role === 'leader'} ${member.leader}`;
}
