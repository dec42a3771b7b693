/** Routing with the tap, which intercepts every call. Variables change only so that a client sees the server that it uses. */
import { redirectsOf } from './redirects.ts';
import type { Routing } from './routing.ts';
import type { Survey } from './survey.ts';

export interface Tap {
  /** With all its arguments. Null if commands stay off the tap. */
  readonly commandLauncher: readonly string[] | null;
  /** In Docker, the tap can only refuse a call to a unix socket. */
  readonly redirectsSockets: boolean;
}

export function tapRouting({ commandLauncher, redirectsSockets }: Tap, survey: Survey): Routing {
  return {
    seesAllCalls: true,
    async prepare() {
      if (!redirectsSockets) await survey.replaceSockets();
      return [];
    },
    redirectsFor: (caller) =>
      redirectsOf(survey, caller, { sources: redirectsSockets ? ['named'] : ['named', 'default'], isTapped: true }),
    variablesFor: () => ({}),
    guardFor: (role) => (role === 'command' ? { launcher: commandLauncher ?? undefined } : {}),
    readOutput: () => [],
    failureHints: () => [],
  };
}
