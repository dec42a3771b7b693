/** Runs programs that use etcd through other people's libraries, and carries out what they order. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Cluster, Member } from 'clusterctl';
import { TestClient } from './client.ts';

export interface Program {
  readonly command: readonly [program: string, ...args: string[]];
  readonly env: Readonly<Record<string, string>>;
}

const secondsMax = 60;

/**
 * Resolves to the lines that the program prints. Lines that begin with "> " are orders; the program waits until they are carried out. Rejects
 * if it fails. `through` is the URL of a proxy, which the program then takes for each of the members.
 */
export async function story(
  program: Program,
  cluster: Cluster,
  through: string | null = null,
): Promise<readonly string[]> {
  const leader = await cluster.leader();
  await removeAllKeys(leader);
  const members = [...cluster.members.filter(({ name }) => name !== leader.name), leader];
  const [command, ...args] = program.command;
  const child = spawn(command, args, {
    env: {
      PATH: process.env['PATH'],
      HOME: process.env['HOME'],
      ...program.env,
      ETCD_ENDPOINTS: members.map(({ endpoint }) => new URL(through ?? endpoint).host).join(','),
    },
    timeout: secondsMax * 1_000,
    killSignal: 'SIGKILL',
  });
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  const ended = new Promise<string>((done) => {
    child.once('error', ({ message }) => done(message));
    child.once('close', (code, signal) => done(code === 0 ? '' : `ended with ${code ?? signal}`));
  });
  child.stdin.on('error', () => {}); // It has ended.
  const told: string[] = [];
  const startAgain = async () => {
    await cluster.heal();
    await cluster.caughtUp();
  };
  for await (const line of createInterface(child.stdout)) {
    if (!line.startsWith('> ')) {
      told.push(line);
      continue;
    }
    if (line === '> kill the leader') await cluster.kill('leader');
    else if (line === '> start it again') await startAgain();
    else if (line === '> turn on authentication') await turnOnAuthentication(leader);
    else if (line === '> turn off authentication') await turnOffAuthentication(leader);
    else throw new Error(`${command} ${args.join(' ')}: unknown order "${line}"`);
    child.stdin.write('done\n');
  }
  const failure = await ended;
  await startAgain();
  if (failure !== '') throw new Error(`${command} ${args.join(' ')} ${failure}\n${[...told, errors].join('\n')}`);
  if (process.env['CLIENT_ERRORS'] !== undefined) console.log(errors);
  return told;
}

async function removeAllKeys(member: Pick<Member, 'endpoint'>): Promise<void> {
  const all = Buffer.from([0]);
  await ask(member, [['KV/DeleteRange', { key: all, range_end: all }]]);
}

/** Makes the users root and ann, with the passwords r and a, for libraries that cannot. Ann has the keys below app/. */
async function turnOnAuthentication(member: Pick<Member, 'endpoint'>): Promise<void> {
  const perm = { permType: 'READWRITE', key: Buffer.from('app/'), range_end: Buffer.from('app0') };
  await ask(member, [
    ['Auth/UserAdd', { name: 'root', password: 'r' }],
    ['Auth/UserAdd', { name: 'ann', password: 'a' }],
    ['Auth/RoleAdd', { name: 'app' }],
    ['Auth/RoleGrantPermission', { name: 'app', perm }],
    ['Auth/UserGrantRole', { user: 'ann', role: 'app' }],
    ['Auth/UserGrantRole', { user: 'root', role: 'root' }],
    ['Auth/AuthEnable', {}],
  ]);
}

async function turnOffAuthentication(member: Pick<Member, 'endpoint'>): Promise<void> {
  const [login] = await ask(member, [['Auth/Authenticate', { name: 'root', password: 'r' }]]);
  await ask(member, [['Auth/AuthDisable', {}]], { token: String(login?.['token']) });
  const users = ['root', 'ann'].map((name) => ['Auth/UserDelete', { name }] as const);
  await ask(member, [...users, ['Auth/RoleDelete', { role: 'app' }]]);
}

/** Makes calls one after another. Rejects if one fails. */
async function ask(
  member: Pick<Member, 'endpoint'>,
  calls: readonly (readonly [method: string, request: object])[],
  metadata: Record<string, string> = {},
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const client = new TestClient(member.endpoint);
  try {
    const answers: Readonly<Record<string, unknown>>[] = [];
    for (const [method, request] of calls) {
      const outcome = await client.call(`etcdserverpb.${method}`, request, { metadata });
      if (!outcome.ok) throw new Error(`${method}: ${outcome.message}`);
      answers.push(outcome.answer);
    }
    return answers;
  } finally {
    client.close();
  }
}
