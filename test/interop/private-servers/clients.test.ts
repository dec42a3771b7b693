/** Real clients at the default addresses, as an ordinary user, without any declaration. Each lab has its own namespaces. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { hasDevelopmentServers, postgresPrograms } from '../../support/isolation/development-servers.ts';
import { clientFiles, clientNames, jdbcDriver, pgx } from './client-configurations.ts';
import { platformsWithoutTap, setUpLab, withoutTap } from './lab.ts';

type Outcome = 'private' | 'refused' | 'development';

const hasClients =
  hasDevelopmentServers && [pgx, jdbcDriver, '/usr/bin/php', '/usr/bin/sidekiq'].every((path) => existsSync(path));
const PATH = `${process.env['PATH']}:${postgresPrograms}`;
const ofDevelopment = `for name in shop shop_queue; do psql -XAt $name -c 'table orders'; done; redis-cli keys '*'; redis-cli -n 1 keys '*'`;
const cleanUp = `for name in shop shop_queue; do psql -Xq $name -c 'delete from orders'; done; redis-cli flushall`;

describe.skipIf(!hasClients).each(['debian', 'homebrew'])('with the logins of %s', { timeout: 600_000 }, (style) => {
  const { runs, inLab } = setUpLab('default-lab.sh', style, PATH);

  /** Runs the clients in a task. A test that has ended at one client is repeated for the others. */
  async function outcomes(
    env: Readonly<Record<string, string>>,
    names = clientNames,
  ): Promise<Record<string, Outcome>> {
    const all = `for name in ${names.join(' ')}; do [ -e $name.log ] || { sh $name.sh > $name.log 2>&1 && touch $name.ok; }; done; true`;
    const settings = 'processes: { all: { ready: finished } }';
    const { cwd } = runs.open({
      files: { ...clientFiles, 'all.sh': all, Procfile: 'all: sh all.sh', 'clusterctl.yaml': settings },
    });
    for (const name of names)
      if (!existsSync(join(cwd, `${name}.log`))) {
        const output = await inLab(cwd, '../bin/clusterctl test -- true', env);
        expect(existsSync(join(cwd, `${name}.log`)), output).toBe(true);
      }
    const written = (await inLab(cwd, ofDevelopment)).split(/[\n:.]/);
    await inLab(cwd, cleanUp);
    const outcomeOf = (name: string): Outcome => {
      if (written.includes(name)) return 'development';
      if (existsSync(join(cwd, `${name}.ok`))) return 'private';
      if (env['CLUSTERCTL_TAP'] === 'on') console.log(name, readFileSync(join(cwd, `${name}.log`), 'utf8'));
      return 'refused';
    };
    return Object.fromEntries(names.map((name) => [name, outcomeOf(name)]));
  }

  const namesWith = (all: Record<string, Outcome>, outcome: Outcome) =>
    Object.keys(all).filter((name) => all[name] === outcome);

  it('under the tap, every client gets a private server', async () => {
    expect(namesWith(await outcomes({ CLUSTERCTL_TAP: 'on' }), 'private')).toEqual(clientNames);
  });

  it('without the tap, a client with a fixed port of libpq or JDBC fails, and none reaches development', async () => {
    const all = await outcomes({ CLUSTERCTL_TAP: 'off' });
    const isFixed = (name: string) =>
      /^(?:rails-(?:.*port|folder)|(?:django|pgx|pdo)-host-port|jdbc-default)$/.test(name);
    expect(namesWith(all, 'private')).toEqual(clientNames.filter((name) => !isFixed(name)));
    expect(namesWith(all, 'private').length).toBeGreaterThanOrEqual(16);
    expect(namesWith(all, 'development')).toEqual([]);
  });

  it('under the tap, a client gets in over TCP only as it does on development', async () => {
    const { cwd } = runs.open({
      files: { Procfile: 'web: sleep 600', 'ask.sh': 'psql -XAtw -h 127.0.0.1 shop -c "select 42"' },
    });
    expect(await inLab(cwd, '../bin/clusterctl test -- sh ask.sh 2>&1 | head -1')).toBe(
      await inLab(cwd, 'sh ask.sh 2>&1 | head -1'),
    );
  });

  // The sandbox does not depend on the logins.
  describe.each(style === 'homebrew' ? platformsWithoutTap : [])('on %s without the tap', (platform) => {
    it.for([
      [
        'a process',
        'web: redis-cli set a 1; exec sleep 600',
        '{ run: sleep 600, within: 5m }',
        'the sandbox has denied it',
      ],
      ['a step', 'web: sleep 600', '{ run: redis-cli set a 1 }', 'a sandbox denies connections to'],
    ])('redis-cli in %s does not reach development', async ([, Procfile = '', step, message]) => {
      const scenario = `cluster: { procfile: Procfile }\nsettle: 0s\nsteps: [${step}]`;
      const { cwd } = runs.open({ files: { Procfile, 's.yaml': scenario } });
      const output = await inLab(cwd, '../bin/clusterctl chaos run s.yaml', withoutTap[platform]);
      expect(await inLab(cwd, 'redis-cli getdel a'), output).toBe('');
      expect(output).toContain(message);
    });

    it('nor does the command of test, with a port of PostgreSQL that no variable has', async () => {
      const { cwd } = runs.open({ files: { Procfile: 'web: sleep 600' } });
      const insert = `psql -Xq -h localhost -p 5432 shop -c "insert into orders values ('psql')"`;
      const output = await inLab(cwd, `../bin/clusterctl test -- ${insert}`, withoutTap[platform]);
      expect(await inLab(cwd, "psql -XAtq shop -c 'delete from orders returning *'"), output).toBe('');
      expect(output).toContain('unset PGHOST and PGPORT');
    });
  });

  describe.each(style === 'homebrew' ? ['a suite'] : [])('%s that skips its tests in silence', () => {
    /** Another server listens at 4444 meanwhile. */
    function run(
      words: string,
      files: Readonly<Record<string, string>>,
      env: Readonly<Record<string, string>>,
    ): Promise<string> {
      const server = "require('net').createServer().listen(4444, () => console.log('up'))";
      const { cwd } = runs.open({ files: { Procfile: 'web: sleep 600', 'other.cjs': server, ...files } });
      return inLab(
        cwd,
        `mkfifo up; node other.cjs > up & read -r _ < up; ../bin/clusterctl ${words}; echo exit $?; kill $!`,
        env,
      );
    }
    async function pass(script: string, env: Readonly<Record<string, string>>): Promise<string> {
      const output = await run('test -- sh suite.sh', { 'suite.sh': `{ ${script}; } >/dev/null 2>&1; true` }, env);
      expect(output).toMatch(/exit 0$/);
      return output;
    }
    const fixedPort = 'psql -Xq -h localhost -p 5432 shop -c "select 1"';

    it.for(platformsWithoutTap)('has its denied calls named on %s, and no other server', async (platform) => {
      const output = await pass(`${fixedPort}; curl -m 9 http://127.0.0.1:4444`, withoutTap[platform]);
      expect(output).toMatch(/psql has called .*5432.*may have been skipped.*PGPORT.*shareData: true/s);
      expect(output).toMatch(/curl has found a closed port at .*4444.*\n.*4444", shareData: true/);
      expect(output).not.toMatch(/6379|cannot report/);
    });

    it.for(platformsWithoutTap)('gets no hint on %s if nothing was denied', async (platform) => {
      const spawns = `python3 -c "import os, subprocess; os.waitpid(os.posix_spawnp('true', ['true'], os.environ), 0); subprocess.run('true')"`;
      const script = `${spawns}; psql -Xq shop -c "select 1"; env no-such-program`;
      expect(await pass(script, withoutTap[platform])).toBe('exit 0');
    });

    it.for(platformsWithoutTap)(
      'is refused on %s if a process has made such a call, as under the tap',
      async (platform) => {
        const Procfile = 'web: curl -sm 9 http://127.0.0.1:4444; touch called; exec sleep 600';
        const output = await run(
          "test 'until test -e called; do sleep 0.05; done'",
          { Procfile },
          withoutTap[platform],
        );
        expect(output).toMatch(/curl calls localhost:4444, which is outside the test.*exit 1$/s);
      },
    );

    it('has the call of a stop command named, and gets no hint for another "Permission denied"', async () => {
      const files = {
        Procfile: 'web: echo "no pid file for localhost:5432: Permission denied"; echo $$ > pid; exec sleep 600',
        'clusterctl.yaml': 'processes: { web: { stop: "curl -sm 9 http://127.0.0.1:4444; xargs kill < pid" } }',
      };
      const output = await run("test 'until test -s pid; do sleep 0.05; done; exit 7'", files, withoutTap.Linux);
      expect(output).toMatch(/curl has found a closed port at .*4444.*exit 7$/s);
      expect(output).not.toContain('sandbox');
    });

    it.for([
      [
        'programs on Linux that bypass the C library or drop its preload',
        withoutTap.Linux,
        `${pgx} postgres://localhost:5432/shop 'select 1'; python3 -c "import os; os.system('busybox true')"; env -i /bin/true
          php -r 'putenv("LD_PRELOAD"); exec("true");'`,
        'the calls of pgx, busybox, true and sh',
      ],
      [
        'a user of macOS who may not read the log',
        { ...withoutTap.macOS, MACOS_STANDARD_USER: '1' },
        fixedPort,
        'any call without the system log',
      ],
    ] as const)('has all denied servers named for %s', async ([, env, script, unreported]) => {
      const output = await pass(script, env);
      expect(output).toContain(`the sandbox cannot report ${unreported}`);
      expect(output).toMatch(/5432.*to reach the private server/);
      expect(output).toMatch(/4444", shareData: true/);
    });
  });

  it('a bypass is noticed', async () => {
    const names = ['pdo-default', 'ioredis-default'];
    expect(namesWith(await outcomes({ CLUSTERCTL_SHARE_DATA: '1' }, names), 'development')).toEqual(names);
  });

  it.for(['on', 'off'])('with the tap %s, a test that starts its own PostgreSQL uses that', async (tap) => {
    const own = `initdb --no-sync -A trust own > /dev/null; pg_ctl -s -w -D own -l own.log -o "-p 5555 -k $PWD" start
      psql -XAt -h "$PWD" -p 5555 postgres -c 'show data_directory'; psql -XAt -h localhost -p 5555 postgres -c 'show data_directory'
      pg_ctl -s -D own -m immediate stop`;
    const { cwd } = runs.open({ files: { 'own.sh': own, Procfile: 'web: sleep 600' } });
    const output = await inLab(cwd, '../bin/clusterctl test -- sh -e own.sh; echo exit $?', { CLUSTERCTL_TAP: tap });
    expect(output).toMatch(new RegExp(`^(?:${RegExp.escape(cwd)}/own\n){2}exit 0$`));
  });

  it.for(['on', 'off'])('with the tap %s, faults reach a server that no file declares', async (tap) => {
    const scenario = `cluster: { procfile: Procfile }
settle: 0s
steps:
  - { run: until test -e up; do sleep 0.05; done }
  - { fault: partition --isolate postgres --mode refuse }
  - { run: until test -e down; do sleep 0.05; done }`;
    const web = "while psql -XAtw shop -c 'table orders'; do touch up; done; touch down; exec sleep 600";
    const { cwd } = runs.open({ files: { 's.yaml': scenario, 'web.sh': web, Procfile: 'web: sh web.sh' } });
    expect(await inLab(cwd, '../bin/clusterctl chaos run s.yaml; echo exit $?', { CLUSTERCTL_TAP: tap })).toMatch(
      /exit 0$/,
    );
  });
});
