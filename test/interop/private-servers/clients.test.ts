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
    async function pass(command: string, env: Readonly<Record<string, string>>): Promise<string> {
      const { cwd } = runs.open({ files: { Procfile: 'web: sleep 600', 'suite.sh': `${command} 2>/dev/null; true` } });
      const output = await inLab(cwd, '../bin/clusterctl test -- sh suite.sh; echo exit $?', env);
      expect(output).toMatch(/exit 0$/);
      return output;
    }
    const fixedPort = 'psql -Xq -h localhost -p 5432 shop -c "select 1"';

    it('has its denied call named on macOS, and no other server', async () => {
      const output = await pass(fixedPort, withoutTap.macOS);
      expect(output).toMatch(/psql has called .*5432.*may have been skipped.*PGPORT.*shareData: true/s);
      expect(output).not.toContain('6379');
    });

    it('gets no hint on macOS if nothing was denied', async () => {
      expect(await pass('true', withoutTap.macOS)).not.toContain('sandbox');
    });

    it.for([
      ['Linux', withoutTap.Linux],
      ['macOS, for a user who may not read the log', { ...withoutTap.macOS, MACOS_STANDARD_USER: '1' }],
    ] as const)('has the stores named that it has not used, on %s', async ([, env]) => {
      expect(await pass(fixedPort, env)).toMatch(/no client has used .*5432.*may have been skipped/s);
      expect(await pass('psql -Xq shop -c "select 1" >/dev/null', env)).not.toContain('5432');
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
    // Linux does not say whether its sandbox has denied a call to development's server.
    const hint = tap === 'on' ? '' : 'clusterctl: hint: no client has used .*\n.*\n';
    expect(output).toMatch(new RegExp(`^(?:${RegExp.escape(cwd)}/own\n){2}${hint}exit 0$`));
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
