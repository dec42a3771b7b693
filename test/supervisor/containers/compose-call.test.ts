/** Which services a call of Compose starts. test/engines/sharing.test.ts asks the real Compose. */
import { expect, it } from 'vitest';
import { guessServices, parseComposeCall, servicesOf } from '../../../src/supervisor/containers/compose-call.ts';
import { parseListing } from '../../../src/supervisor/containers/container.ts';
import { StartedContainers } from '../../../src/supervisor/containers/started-containers.ts';

const callOf = (line: string) => parseComposeCall(['compose', '-p', 'db', ...line.split(' ')], 3);

const all = parseListing(
  [
    ['a', 'web', 'running', 'db:service_started:false'],
    ['b', 'db', 'running'],
    ['c', 'testdb', 'running'],
    ['d', 'old', 'exited'],
    ['e', 'db', 'running', '', 'True'],
  ].map(([Id, service, State, dependsOn = '', oneOff = 'False']) => ({
    Id,
    State,
    Labels: {
      'com.docker.compose.project': 'shop',
      'com.docker.compose.service': service,
      'com.docker.compose.depends_on': dependsOn,
      'com.docker.compose.oneoff': oneOff,
    },
  })),
);

it.each<[string, readonly string[], readonly string[]]>([
  ['up web', ['web'], ['db']],
  ['up', ['web', 'db'], []],
  ['up web --no-deps', ['web'], []],
  ['up --no-deps=false web', ['web'], ['db']],
  ['up --no-attach db --scale=db=1 -dt 5 -t5 web', ['web'], ['db']],
  ['start web', ['web'], ['db']],
  ['watch web', ['web'], ['db']],
  ['run --rm -it -e db -pdb web psql --no-deps db', [], ['db']],
  ['run --no-deps -- web', [], []],
])('if web depends on db, compose %s names %j and depends on %j', (line, named, dependencies) => {
  const call = callOf(line);
  expect(call && servicesOf(call, ['web', 'db'])).toEqual({ named, dependencies, isGuessed: false });
});

it.each(['create web', 'logs web', 'up --no-start', 'up --dry-run', 'watch --no-up'])(
  'compose %s starts nothing',
  (line) => {
    expect(callOf(line)).toBeNull();
  },
);

it.each<[string, readonly string[]]>([
  ['up web', ['db']],
  ['up testdb', []],
  ['up new', ['web', 'db', 'testdb', 'old']],
  ['run new', ['web', 'db', 'testdb', 'old']],
])('if Compose cannot be asked, compose %s may depend on %j', (line, dependencies) => {
  const call = callOf(line);
  expect(call && guessServices(call, 'shop', all)).toMatchObject({ dependencies, isGuessed: true });
});

it('a process holds the running containers of its services, but not the containers of `compose run`', () => {
  const started = new StartedContainers();
  const held = () => started.among(all).map(({ id }) => id);
  started.addComposeCall('shop', ['db', 'old']);
  started.add({ id: 'f', composeService: 'shop/testdb', isOneOff: true });
  expect(held()).toEqual(['b']);
  // Somebody has replaced the container since.
  started.add({ id: 'replaced', composeService: 'shop/web', isOneOff: false });
  expect(held()).toEqual(['a', 'b']);
});
