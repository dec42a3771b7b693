/** Ordinary Docker commands have the same results in an entry as in a shell. docs/spec/containers.md lists the differences. */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, it, type TestContext } from 'vitest';
import { dockerProjects } from './docker-project.ts';

const open = dockerProjects();
const programs = '/var/tmp/clusterctl-ci';
const clients = `${programs}/compose2/bin`;
const composes = { 2: `${clients}/docker-compose`, 5: `${programs}/compose/bin/docker-compose` };
if (!existsSync(clients)) throw new Error(`${clients} is missing: .ci/run docker installs it`);

/** What runs beforehand in the shell, the command to compare, and a part of its output that shows that it has worked. */
type Row = readonly [before: string, command: string, expected: string];

const named = 'docker run --name @NAME';
/** The engine has another path in this context, as with Colima. */
const context =
  'ln -s /run/docker.sock other.sock; docker context create other --docker host=unix://$PWD/other.sock; docker context use other';
const chosenBuilder = 'docker buildx create --name mine --use';
const build = 'docker compose up --build app 2>&1 | grep -o "| .*built"';

const dockerRows: Readonly<Record<string, Row>> = {
  'output, input and exit code': ['', `echo in | ${named} -i @IMAGE sh -c 'cat; exit 7'`, 'in\nexit 7'],
  'errors of the client and the engine': [
    '',
    `docker run --no-such-flag; DOCKER_HOST=unix:///run/none.sock docker run @IMAGE; ${named} --rm @IMAGE no-such-program`,
    'exit 127',
  ],
  'a detached container': [
    '',
    `${named} -d @IMAGE sleep 1000 >/dev/null; docker exec @NAME echo in; docker ps -f name=@NAME --format {{.State}}`,
    'in\nrunning',
  ],
  'start, wait and logs': [
    "docker create --name @NAME @IMAGE sh -c 'echo up; exit 3'",
    'docker container start -a @NAME; docker wait @NAME; docker logs -f @NAME',
    'up\n3\nup',
  ],
  'variables and a context': [
    context,
    `docker context show; folder=a socket=b word=c ${named} --rm -e folder -e socket -e word -e DOCKER_HOST -e BUILDX_CONFIG -e PATH @IMAGE /bin/env | grep -v HOSTNAME | sort`,
    'folder=a',
  ],
  builders: [
    chosenBuilder,
    'docker buildx inspect | head -2; docker buildx create --name made; docker buildx inspect made | grep Endpoint',
    'mine',
  ],
  'a build': ['', 'docker build -q -t @NAME . >/dev/null && docker run --rm @NAME cat /built', 'has been built'],
};

const composeRows: typeof dockerRows = {
  'a short task': [
    '',
    'for try in 1 2; do docker compose up task 2>/dev/null | grep -o "migrated.*"; done',
    'migrated',
  ],
  'the standalone program, its variables and a dependency': [
    '',
    'echo in | folder=data docker-compose -f compose.yaml run --rm -T client 2>/dev/null',
    'in\ndata unset\nexit 4',
  ],
  'detached services, and a failure beside them': [
    '',
    'docker compose up -d --wait db 2>/dev/null; docker compose exec -T db echo in; docker compose up db broken >/dev/null 2>&1',
    'in\nexit 1',
  ],
  'a build in up': ['', `${build}; cat builder endpoint`, 'built\ndefault\nunix:///run/docker.sock'],
  'a build in up, with a context': [context, `${build}; cat endpoint`, 'built\nunix://@CWD/other.sock'],
  'a build in up, with a chosen builder': [
    chosenBuilder,
    `${build}; cat builder endpoint`,
    'mine\nunix:///run/docker.sock',
  ],
};

const services = {
  task: { image: '@IMAGE', command: 'echo migrated' },
  db: { image: '@IMAGE', command: 'sleep 1000', stop_signal: 'SIGKILL' },
  client: {
    image: '@IMAGE',
    command: `sh -c 'cat; echo \${folder-} \${DOCKER_HOST-unset}; exit 4'`,
    depends_on: ['db'],
  },
  broken: { image: '@IMAGE', command: 'no-such-program' },
  app: { build: '.', command: 'cat /built' },
};

/**
 * Notes the builder and the endpoint of Compose's build. Only the engine's own builder goes on, because the engine cannot
 * pull another. This build of buildx reports no version, which Compose 5 refuses.
 */
const buildx = `#!/bin/sh
buildx=${clients}/docker-buildx
case $1 in
  docker-cli-plugin-metadata) $buildx "$@" | sed 's/v0.0.0+unknown/v0.30.0/'; exit ;;
  bake)
    field() { $buildx inspect | awk -v key="$1:" '$1 == key { print $2; exit }'; }
    field Name >"$PROJECT/builder"
    endpoint=$(field Endpoint)
    case $endpoint in *://*) ;; *) endpoint=$(${clients}/docker context inspect --format {{.Endpoints.docker.Host}} "$endpoint") ;; esac
    echo "$endpoint" | sed s,/var/run,/run, >"$PROJECT/endpoint"
    [ "$(field Driver)" = docker ] || exit ;;
esac
exec $buildx "$@"
`;

/** Resolves to all that the user can see of a command, with the project's name and folder replaced. */
async function resultOf(test: TestContext, compose: string, row: Row, isEntry: boolean) {
  const project = await open(test, {
    'compose.yaml': JSON.stringify({ name: '@NAME', services }),
    Dockerfile: 'FROM @IMAGE\nRUN echo has been built >/built',
    'command.sh': `{ ${row[1]}; } >output 2>&1; echo "exit $?" >>output`,
    Procfile: 'task: sh command.sh',
    buildx,
  });
  const variables = `export PROJECT=$PWD DOCKER_CONFIG=$PWD/config PATH=$PWD/bin:${clients}:${dirname(process.execPath)}:/usr/bin:/bin`;
  const shell = (line: string) => project.shell(`export CLUSTERCTL_NODE='${process.execPath}'; ${variables}; ${line}`);
  await shell(
    `mkdir -p bin config/cli-plugins && install buildx config/cli-plugins/docker-buildx && ln -s ${compose} bin/ && ln -s ${compose} config/cli-plugins/`,
  );
  await shell(`set -e; ${row[0]}`);
  await shell(isEntry ? '../bin/clusterctl start --base-port auto' : 'sh command.sh');
  const seen = {
    output: await shell('cat output'),
    containers: await shell('docker ps -a -f name=@NAME --format "{{.Names}} {{.State}}" | sort'),
    configuration: await shell(
      'cat config/config.json 2>/dev/null; docker context ls -q; docker buildx inspect | head -2 | xargs; ls config/buildx/instances',
    ),
  };
  // A process also gets the folders of the bundled etcd.
  const text = JSON.stringify(seen).replace(/[^=:]*\/dist\/path-first:|:[^:]*\/dist\/shims/g, '');
  const replaced: typeof seen = JSON.parse(text.replaceAll(project.cwd, '@CWD').replaceAll(project.name, '@NAME'));
  return replaced;
}

function compare(rows: typeof dockerRows, compose: string): void {
  it.concurrent.for(Object.entries(rows))('%s', async ([, row], test) => {
    const direct = await resultOf(test, compose, row, false);
    test.expect(direct.output).toContain(row[2]);
    test.expect(await resultOf(test, compose, row, true)).toEqual(direct);
  });
}

describe('docker', () => compare(dockerRows, composes[5]));
describe.each(Object.entries(composes))('Compose %s', (_, compose) => compare(composeRows, compose));
