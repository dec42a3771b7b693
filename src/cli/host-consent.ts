/** Warns before a search runs its actions against other machines, and asks if a person is there to answer. */
import { isatty } from 'node:tty';
import type { OtherHost } from '../chaos/search/other-hosts.ts';
import { ask } from './ask.ts';
import type { ExploreScreen } from './explore-screen.ts';

export class HostConsent {
  /** The hosts of `testHosts`, and those that have been named. */
  readonly known: string[];
  readonly #screen: ExploreScreen;
  readonly #interrupted: AbortSignal;

  constructor(testHosts: readonly string[], screen: ExploreScreen, interrupted: AbortSignal) {
    this.known = [...testHosts];
    this.#screen = screen;
    this.#interrupted = interrupted;
  }

  /** Resolves to whether the search may go on. In CI it may, because service containers look like other machines. */
  async allows(all: readonly OtherHost[]): Promise<boolean> {
    const hosts = all.filter(({ host }) => !this.known.includes(host));
    if (hosts.length === 0) return true;
    this.known.push(...hosts.map(({ host }) => host));
    this.#screen.close();
    this.#screen.warn(
      `not on this machine: ${hosts.map(({ host, source }) => `${host} (${source})`).join(', ')}. The search runs each action hundreds of times, with its mails and half-done writes. If these servers are for tests, set testHosts: ${JSON.stringify(this.known)} in clusterctl.yaml`,
    );
    if (!isatty(0) || !isatty(1) || process.env['CI']) return true;
    return (await ask('Go on? [y/N] ', ['no', 'yes'], this.#interrupted)) === 'yes';
  }
}
