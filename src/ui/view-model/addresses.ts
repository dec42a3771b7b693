/** Where a process can be reached, for the table and for the browser. Pure. */
import type { ProcessFacts } from '../../supervisor/observe/model.ts';
import type { Address } from '../../supervisor/participant.ts';

const addressesShownMax = 2;

/** Returns the observed addresses, the main one first. While they are unknown, a running process is assumed on PORT. */
export function addressesOf({ listening, pid, port }: ProcessFacts): readonly Address[] {
  return listening ?? (pid === null || port === null ? [] : [{ host: 'localhost', port }]);
}

/** Returns a text such as `:3000 :9229 +1`. Empty if there is no address. */
export function addressesText(addresses: readonly Address[]): string {
  const shown = addresses
    .slice(0, addressesShownMax)
    .map(({ host, port }) => `${host === 'localhost' ? '' : host}:${port}`);
  const hidden = addresses.length - shown.length;
  return shown.join(' ') + (hidden > 0 ? ` +${hidden}` : '');
}

export function browserUrl({ host, port }: Address): string {
  return `http://${host}:${port}/`;
}
