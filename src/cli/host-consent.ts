/** Warns before a search runs its actions against other machines, and asks if a person is there to answer. */

import { isatty } from 'node:tty';
import { type Qualifier, qualifier } from '../base/qualifier.ts';
import type { OtherHost } from '../chaos/search/other-hosts.ts';
import { ask } from './ask.ts';
import type { ExploreScreen } from './explore-screen.ts';

export class HostConsent {
  /** The hosts of `testHosts`, and the hosts that have been named. */
  readonly known: string[];
  readonly #screen: ExploreScreen;
  readonly #interrupted: AbortSignal;

  constructor(testHosts: readonly string[], screen: ExploreScreen, interrupted: AbortSignal) {
    this.known = [...testHosts];
    this.#screen = screen;
    this.#interrupted = interrupted;
  }

  /** Asks the user. In CI, where service containers look like other machines, resolves to a warning instead. */
  async ask(all: readonly OtherHost[]): Promise<readonly Qualifier[] | 'declined'> {
    const hosts = all.filter(({ host }) => !this.known.includes(host));
    if (hosts.length === 0) return [];
    this.known.push(...hosts.map(({ host }) => host));
    const text = `not on this machine: ${hosts.map(({ host, source }) => `${host} (${source})`).join(', ')}. The search runs each action hundreds of times, with its mails and half-done writes. If these servers are for tests, set testHosts: ${JSON.stringify(this.known)} in clusterctl.yaml`;
    if (!isatty(0) || !isatty(1) || process.env['CI']) return [qualifier('other-host', text)];
    this.#screen.close();
    this.#screen.warn(text);
    return (await ask('Go on? [y/N] ', ['no', 'yes'], this.#interrupted)) === 'yes' ? [] : 'declined';
  }
}
