/** Values that differ from what the env files seem to say. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { workplace } from '../supervisor-harness.ts';

const place = workplace();
const dotenv = 'NAME=shop\nDATABASE_URL=postgres://localhost/${NAME}_dev\n';

async function clusterctl(line: string, files: Readonly<Record<string, string>>, env = {}) {
  for (const [name, text] of Object.entries({ Procfile: 'a: true\nb: true\n', ...files }))
    writeFileSync(join(place.cwd, name), text);
  const run = place.run(line.split(' '), env);
  const { code } = await run.ended;
  return { code, stdout: run.stdout.toString(), warnings: run.stderr.split('\n').filter(Boolean) };
}

it('start says once which values an inherited variable changes, and shows no value', async () => {
  const files = {
    '.env': dotenv,
    'own.env': 'QUEUE=${NAME}_jobs\n',
    // BUCKET gets this text as it is.
    'clusterctl.yaml': 'processes: { a: { envFile: own.env }, b: { env: { BUCKET: $NAME-files } } }',
  };
  expect((await clusterctl('start -b auto', files, { NAME: 'laptop' })).warnings).toEqual([
    'clusterctl: .env:1: warning: the NAME of your environment overrides this line, and changes DATABASE_URL, QUEUE: unset NAME, or rename it in the file',
  ]);
});

it('start is silent about inherited variables that change no other value, or are asked for', async () => {
  const files = { '.env': `${dotenv}USER=app\nLEVEL=info\nHOST=\${HOST:-localhost}\nURL=$USER@$HOST\n` };
  const env = { NAME: 'shop', USER: 'ada', LEVEL: 'debug', HOST: 'db' };
  expect(await clusterctl('start -b auto', files, env)).toMatchObject({ code: 0, warnings: [] });
});

it('check --portable reports that goreman builds another value', async () => {
  expect(await clusterctl('check --portable', { '.env': dotenv })).toMatchObject({ code: 0 });
  expect(await clusterctl('check --portable', {}, { NAME: 'laptop' })).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^\.env:1:1: in goreman, the NAME of your environment does not change DATABASE_URL/),
  });
});

it('start warns of a URL with a PORT that no process gets, and of backticks', async () => {
  const files = { '.env': "PORT=1\nAPP_URL=http://localhost:${PORT}\nMOTTO=`hi`\nQUOTED='`hi`'\n" };
  expect((await clusterctl('start -b auto', files)).warnings).toEqual([
    expect.stringMatching(/\.env:3.*MOTTO keeps its backticks/),
    expect.stringMatching(
      /\.env:1: warning: no process gets this PORT, but it is in APP_URL: start with --base-port 1,/,
    ),
  ]);
});
