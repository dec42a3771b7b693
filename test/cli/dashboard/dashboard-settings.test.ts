import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os, { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { valuesOf } from '../../../src/cli/command-line/flags.ts';
import { screenFlags } from '../../../src/cli/command-line/shared-flags.ts';
import { dashboardSettings } from '../../../src/cli/dashboard/dashboard-settings.ts';
import { parsed } from '../command-line.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-settings-'));
  mkdirSync(join(folder, 'clusterctl'));
  vi.stubEnv('XDG_CONFIG_HOME', folder);
  for (const name of ['NO_COLOR', 'FORCE_COLOR', 'COLORFGBG']) vi.stubEnv(name, undefined);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});

const user = (text: string) => writeFileSync(join(folder, 'clusterctl', 'config.yaml'), text);

type Config = Partial<Parameters<typeof dashboardSettings>[0]>;

async function asked(dashboard: Config, flags: readonly string[]) {
  const { given } = await parsed('start', ...flags);
  return dashboardSettings({ tui: null, theme: null, keys: {}, ...dashboard }, valuesOf(screenFlags, given));
}

async function settings(dashboard: Config = {}, flags: readonly string[] = ['--color']) {
  const made = await asked(dashboard, flags);
  if (!made.ok) return made;
  if (made.value === null) throw new Error('no dashboard');
  return ok(made.value);
}

describe('settings of the dashboard', () => {
  it("say lines instead of it, the run's file before the user's own, a flag before both", async () => {
    user('tui: false\n');
    expect(await asked({}, [])).toEqual(ok(null));
    expect((await settings({ tui: true })).ok).toBe(true);
    expect((await settings({}, ['--tui'])).ok).toBe(true);
    expect(await asked({ tui: false }, [])).toEqual(ok(null));
  });

  it('are readable on any background, with the default keys, if nothing is configured', async () => {
    const made = await settings();
    expect(made.ok ? [made.value.theme, made.value.keymap.bindingOf('X')] : made.error).toEqual(['neutral', 'kill']);
  });

  it('are the defaults for a user without a home', async () => {
    vi.stubEnv('XDG_CONFIG_HOME', undefined);
    const homedir = vi.spyOn(os, 'homedir').mockImplementation(() => {
      throw new Error('uv_os_homedir returned ENOENT');
    });
    syncBuiltinESMExports();
    try {
      expect(await settings()).toMatchObject({ value: { theme: 'neutral' } });
      expect(homedir).toHaveBeenCalled();
    } finally {
      homedir.mockRestore();
      syncBuiltinESMExports();
    }
  });

  it("come from the user's own file, and over that from the run's", async () => {
    user('theme: light\nkeys: { kill: f2, pause: f3 }\n');
    const own = await settings();
    expect(own.ok ? [own.value.theme, own.value.keymap.keysOf('kill')] : own.error).toEqual(['light', ['f2']]);
    const made = await settings({ theme: 'colour-blind', keys: { kill: 'f4' } });
    expect(made.ok ? made.value.theme : made.error).toBe('colour-blind');
    expect(made.ok ? ['kill', 'pause'].map((name) => made.value.keymap.keysOf(name as 'kill')) : []).toEqual([
      ['f4'],
      ['f3'],
    ]);
  });

  it('let project keys override user keys, and report an action left without a key', async () => {
    user('keys: { kill: x, quit: q }\n');
    const made = await settings({ keys: { pause: 'x' } });
    expect(made.ok ? [made.value.keymap.bindingOf('x'), made.value.keymap.keysOf('kill')] : made.error).toEqual([
      'pause',
      [],
    ]);
    expect(await settings({ keys: { pause: 'q' } })).toEqual({
      ok: false,
      error: 'keys: no key is left to quit: give quit a key',
    });
  });

  it('are mono without colours', async () => {
    expect(await settings({ theme: 'dark' }, ['--color=never'])).toMatchObject({ value: { theme: 'mono' } });
    vi.stubEnv('NO_COLOR', '1');
    expect(await settings({ theme: 'dark' }, [])).toMatchObject({ value: { theme: 'mono' } });
  });

  it('are light where the terminal says that its background is', async () => {
    vi.stubEnv('COLORFGBG', '0;15');
    expect(await settings()).toMatchObject({ value: { theme: 'light' } });
    vi.stubEnv('COLORFGBG', '15;0');
    expect(await settings()).toMatchObject({ value: { theme: 'dark' } });
  });

  it.each([
    ['theme: pink\n', /config\.yaml:1:8: theme: expected dark, light, neutral, colour-blind or mono/],
    ['keys: { kill: 1 }\n', /config\.yaml:1:15: keys\.kill: expected a key or a list of keys/],
    ['keys: { kill: [1] }\n', /config\.yaml:1:16: keys\.kill\.0: expected a key/],
    ['colours: 3\n', /config\.yaml:1:1: unknown key colours/],
    ['theme: [\n', /config\.yaml:\d:\d: /],
    ['keys: { kil: x }\n', /config\.yaml:1:9: keys: unknown action kil \(did you mean kill\?\)/],
    [
      'theme: dark\nkeys:\n  kill: x\n  pause: [p, x]\n',
      /config\.yaml:4:14: keys: x is bound to both kill and pause \(remove one/,
    ],
  ])('say what is wrong with %j', async (text, problem) => {
    user(text);
    const made = await settings();
    expect(made.ok ? '' : made.error).toMatch(problem);
  });
});
