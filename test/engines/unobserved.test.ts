/** Clients that cannot reach the socket of their entry, or must not: their commands work, and faults do not miss silently. */
import { describe, it, type TestContext } from 'vitest';
import { programOnPath } from '../support/real-etcd/real-etcd.ts';
import { dockerProjects, redis } from './docker-project.ts';

const open = dockerProjects();

/** Like a client with a /tmp of its own, this one finds no socket there. It counts the commands that run a container. */
const confined = `#!/bin/sh
case " $* " in *" run "*) echo run >>runs ;; esac
[ "$1" != --host ] || { shift 2; set -- --host unix:///run/none.sock "$@"; }
exec ${programOnPath('docker')} "$@"
`;

describe.each([
  ['a confined client', '', 'the client cannot connect to a socket in'],
  ['observeContainers: false', 'observeContainers: false, ', 'remove its setting observeContainers'],
])('%s', (_, setting, advice) => {
  async function started(test: TestContext, command: string, ready: string) {
    const project = await open(test, {
      Procfile: `main: ${command}`,
      'clusterctl.yaml': `defaults: { ${setting}ready: ${ready} }`,
      docker: confined,
    });
    await project.shell('mkdir client && install docker client');
    await project.shell(
      'PATH=$PWD/client:$PATH ../bin/clusterctl start --detach --base-port auto --exit-on-stop=false',
    );
    return project;
  }

  it.concurrent.for([
    `docker run --rm --name @NAME @IMAGE ${redis}`,
    `docker run -d --name @NAME @IMAGE ${redis} && docker logs -f @NAME`,
  ])('runs once, and a kill is refused: %s', async (command, test) => {
    const project = await started(test, command, '{ log: Ready to accept }');
    test
      .expect(await project.attempt('fault kill main'))
      .toMatch(new RegExp(`would hit only docker.*${advice}.*exit 1`, 's'));
    test.expect([await project.shell('cat runs'), await project.states()]).toEqual(['run', ['running']]);
  });

  it.concurrent('an application stays killable after it has started its database', async (test) => {
    const serve = `node -e "require('http').createServer().listen(process.env.PORT)"`;
    const project = await started(test, `docker compose up -d cache && ${serve}`, 'port');
    test.expect(await project.attempt('fault kill main')).toMatch(/main is killed.*exit 0/s);
  });

  it.concurrent('a kill fails if the check of a detached container still passes', async (test) => {
    const project = await started(
      test,
      'docker compose up -d cache && sleep 1000',
      '{ exec: docker compose exec -T cache true }',
    );
    test.expect(await project.attempt('fault kill main')).toMatch(/has missed the server of main.*exit 1/s);
  });
});
