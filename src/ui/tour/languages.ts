/** The languages of the tour. Pure. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';

/** Each has a file in `texts`. The first is for everybody else. */
export const languages = ['en', 'zh'] as const;
export type Language = (typeof languages)[number];

/** Returns the language that the locale asks for. POSIX looks at LC_ALL, LC_MESSAGES and LANG in this order, and skips empty ones. */
export function languageOf(env: EnvironmentVariables): Language {
  const locale = [env['LC_ALL'], env['LC_MESSAGES'], env['LANG']].find((one) => one !== undefined && one !== '');
  const [code] = (locale ?? '').toLowerCase().split(/[_.@-]/);
  return languages.find((one) => one === code) ?? languages[0];
}
