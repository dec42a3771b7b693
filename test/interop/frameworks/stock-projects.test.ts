/** The projects that the generators of Rails and Django write, tested beside `start` by an ordinary user. */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { UserRuns } from '../../support/faults/user-runs.ts';
import { freePorts } from '../../support/machine/ports.ts';

const hasPrograms = ['rails', 'bundle', 'puma', 'django-admin', 'redis-server'].every((name) =>
  existsSync(`/usr/bin/${name}`),
);
const get = 'curl -fsS --retry 100 --retry-connrefused --retry-delay 1';
const skipped = 'bundle git javascript webpack-install sprockets spring listen bootsnap jbuilder test system-test';

describe.skipIf(!hasPrograms)('beside start (needs Rails, Django and Redis)', { timeout: 300_000 }, () => {
  const runs = new UserRuns();
  afterAll(() => runs.remove());
  const env = { PATH: `${runs.home}/bin:${dirname(process.execPath)}:/usr/bin:${process.env['PATH']}` };

  /** Resolves to the output of `check.sh` in a test with the tap, in one without it, and then in development. */
  async function check(run: ReturnType<UserRuns['open']>, data: string): Promise<readonly string[]> {
    const sums = () => run.shell(`find ${data} -type f -exec cksum {} + | sort`);
    const before = await sums();
    const outputs: string[] = [];
    for (const tap of ['auto', 'off'])
      outputs.push(await run.shell(`CLUSTERCTL_TAP=${tap} clusterctl test -- sh -e check.sh 2> errors || cat errors`));
    expect(await sums()).toBe(before);
    outputs.push(await run.clusterctl('exec -- sh -e check.sh'));
    expect(await sums()).not.toBe(before);
    return outputs.map((output) =>
      output
        .split('\n')
        .filter((line) => !line.includes(' | '))
        .join('\n'),
    );
  }

  it('Rails has its own port, pid file, database and uploads', async () => {
    const [port] = await freePorts(1);
    const files = {
      'Procfile.dev': `web: bin/rails server -p ${port}`,
      'routes.rb': `Rails.application.routes.draw do
        get "/up" => proc { [200, {}, []] }
        get "/purge" => proc { blob = ActiveStorage::Blob.first; [200, {}, [blob.download.tap { blob.purge }]] }
      end`,
      'seed.rb': 'ActiveStorage::Blob.create_and_upload!(io: StringIO.new("invoice"), filename: "a.txt")',
      'check.sh': `${get} localhost:$CLUSTERCTL_PORT_WEB/purge 2> /dev/null; bin/rails runner 'puts " #{ActiveStorage::Blob.count}"'`,
    };
    await using run = runs.open({ files, env });
    await run.shell(`set -e; rails new . --force ${skipped.replace(/\S+/g, '--skip-$&')}; mv routes.rb config
      sed -i '/byebug\\|web-console\\|tzinfo-data/d' Gemfile; bundle install --local
      bin/rails active_storage:install db:migrate; bin/rails runner seed.rb
      clusterctl init; clusterctl start --detach --base-port ${port}; ${get} localhost:${port}/up`);
    expect(await check(run, 'db storage')).toEqual(Array(3).fill('invoice 0'));
  });

  it('Django has its own database and uploads, also with its own PYTHONPATH and settings', async () => {
    const [port] = await freePorts(1);
    const files = {
      Procfile: `web: PYTHONPATH=. python3 manage.py runserver ${port} --noreload --settings shop.settings`,
      'view.py': `
from django.contrib.auth.models import Group
from django.core.files.storage import default_storage
from django.http import HttpResponse
def purge(request):
    text = default_storage.open(Group.objects.get().name).read()
    default_storage.delete(Group.objects.get().name)
    Group.objects.all().delete()
    return HttpResponse(text)
urlpatterns += [path("purge", purge)]
`,
      'groups.sh': 'python3 manage.py shell -c "from django.contrib.auth.models import Group; $1"',
      'check.sh': `${get} 127.0.0.1:$CLUSTERCTL_PORT_WEB/purge 2> /dev/null; sh groups.sh 'print("", Group.objects.count())'`,
    };
    await using run = runs.open({ files, env });
    await run.shell(`set -e; django-admin startproject shop .; cat view.py >> shop/urls.py
      echo 'MEDIA_ROOT = BASE_DIR / "media"' >> shop/settings.py; mkdir media; printf invoice > media/a.txt
      python3 manage.py migrate; sh groups.sh 'Group.objects.create(name="a.txt")'
      clusterctl start --detach --base-port ${port}; ${get} 127.0.0.1:${port}/admin/login/`);
    expect(await check(run, 'db.sqlite3 media')).toEqual(Array(3).fill('invoice 0'));
  });

  it('Django is refused behind a launcher that hides the hook, although an earlier command has loaded it', async () => {
    const files = {
      Procfile: 'web: python3 manage.py check && sh launch.sh python3 manage.py runserver $PORT --noreload',
      'clusterctl.yaml': 'processes: { web: { ready: { tcp: $PORT } } }',
      'launch.sh': 'PYTHONPATH=agent:$PYTHONPATH exec "$@"',
      'agent/sitecustomize.py': '',
    };
    await using run = runs.open({ files, env });
    const output = await run.shell(`django-admin startproject shop . && python3 manage.py migrate > /dev/null
      clusterctl test -- echo the command has run 2>&1 || echo "exit $?"`);
    expect(output).toMatch(/web: Django has not loaded .* may change the database db\.sqlite3.*exit 1$/s);
    expect(output).not.toContain('the command has run');
  });

  it('a Redis entry is empty, and gets the calls to its usual port', async () => {
    const [port] = await freePorts(1);
    const files = {
      Procfile: `redis: redis-server --bind 127.0.0.1 --port ${port}`,
      '.env': `REDIS_URL=redis://localhost:${port}`,
      'clusterctl.yaml': `processes: { redis: { ready: { port: ${port} } } }`,
    };
    await using run = runs.open({ files, env });
    await run.shell(
      `clusterctl start --detach && redis-cli -p ${port} lpush jobs invoice && redis-cli -p ${port} save`,
    );
    const before = await run.shell('cksum dump.rdb');
    const push = (target: string) => `clusterctl test -- sh -c 'echo "length $(redis-cli ${target} lpush jobs other)"'`;
    expect(await run.shell(push(`-p ${port}`))).toContain('length 1');
    expect(await run.shell(`CLUSTERCTL_TAP=off ${push('-u $REDIS_URL')}`)).toContain('length 1');
    expect([await run.shell('cksum dump.rdb'), await run.shell(`redis-cli -p ${port} llen jobs`)]).toEqual([
      before,
      '1',
    ]);
  });

  it('a port that cannot be moved is named with its line', async () => {
    const [port] = await freePorts(1);
    await using run = runs.open({ files: { Procfile: `\nweb: python3 -m http.server ${port} --bind 127.0.0.1` }, env });
    await run.shell(`clusterctl start --detach && ${get} 127.0.0.1:${port}`);
    expect(await run.shell('clusterctl test -- true 2>&1 || true')).toContain(`Procfile:2: web has port ${port}`);
  });
});
