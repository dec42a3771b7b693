/** Reads the dashboard's theme and keys from clusterctl.yaml and from the user's configuration. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { formatProblem } from '../../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { reasonOf } from '../../base/thrown.ts';
import type { DashboardConfig } from '../../supervisor/config/settings.ts';
import { type Keymap, keymapOf, keyProblems } from '../../ui/input/keymap.ts';
import type { ThemeName } from '../../ui/theme.ts';
import type { ColourChoice } from '../command-line/shared-flags.ts';
import { wantsColour } from '../output/output.ts';

export interface DashboardSettings {
  readonly keymap: Keymap;
  readonly theme: ThemeName;
  /** True if no theme is configured. */
  readonly isThemeGuessed: boolean;
}

interface DashboardFlags {
  readonly tui: boolean | null;
  readonly color: ColourChoice;
}

/** Returns the user's own configuration file, which applies to all runs. Null if there is none. */
function userFile(): string | null {
  let folder = process.env['XDG_CONFIG_HOME'] ?? '';
  try {
    if (folder === '') folder = join(homedir(), '.config');
  } catch {
    return null; // in containers, a user may have neither HOME nor an entry in /etc/passwd
  }
  const file = join(folder, 'clusterctl', 'config.yaml');
  return existsSync(file) ? file : null;
}

/**
 * Returns the settings of the dashboard. The run's file wins over the user's own. Null means lines instead of a
 * dashboard, which `--tui` overrides. The error is for the user and contains the name of the file.
 */
export function dashboardSettings(
  ofRun: DashboardConfig,
  flags: DashboardFlags & { readonly tui: true },
): Promise<Result<DashboardSettings, string>>;
export function dashboardSettings(
  ofRun: DashboardConfig,
  flags: DashboardFlags,
): Promise<Result<DashboardSettings | null, string>>;
export async function dashboardSettings(
  ofRun: DashboardConfig,
  { tui, color }: DashboardFlags,
): Promise<Result<DashboardSettings | null, string>> {
  const own = await readOwn();
  if (!own.ok) return own;
  if (tui === null && (ofRun.tui ?? own.value.tui) === false) return ok(null);
  const keymap = keymapOf(own.value.keys, ofRun.keys);
  // Each file is correct by itself. Only together can they leave an action without a key.
  if (!keymap.ok) return err(keymap.error.map(({ message, hint = '' }) => `keys: ${message}: ${hint}`).join('\n'));
  const chosen = wantsColour(color) ? (ofRun.theme ?? own.value.theme) : 'mono';
  return ok({ keymap: keymap.value, theme: chosen ?? terminalTheme(), isThemeGuessed: chosen === null });
}

async function readOwn(): Promise<Result<DashboardConfig, string>> {
  const file = userFile();
  if (file === null) return ok({ tui: null, keys: {}, theme: null });
  let text: string;
  try {
    text = readTextFile(file, yamlBytesMax).text;
  } catch (error) {
    return err(`${file}: ${reasonOf(error)}`);
  }
  const { parseDashboardConfig } = await import('../../supervisor/config/parse.ts');
  const { dashboard, problems } = parseDashboardConfig(file, text, keyProblems);
  return problems.length > 0 ? err(problems.map(formatProblem).join('\n')) : ok(dashboard);
}

/** Guesses the theme from COLORFGBG, which ends with the background colour: 7 and 15 are light. */
function terminalTheme(): ThemeName {
  const [, background] = /;(\d+)$/.exec(process.env['COLORFGBG'] ?? '') ?? [];
  if (background === undefined) return 'neutral';
  return background === '7' || background === '15' ? 'light' : 'dark';
}
