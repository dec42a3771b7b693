/** The user's consent to a test that changes data which is not its own. */

/**
 * Whether `CLUSTERCTL_SHARE_DATA=1` lets tests use all outside servers, the hosts of declared services, and data at rest. It is for CI jobs,
 * whose servers are thrown away. It never allows a running container's volume, or a stop of development.
 *
 * Only the environment of clusterctl itself counts. In an env file or a scenario, the consent would spread to every checkout.
 */
export function sharesAllData(): boolean {
  return process.env['CLUSTERCTL_SHARE_DATA'] === '1';
}

/** Whether the user lets tests change the data at rest of this process. */
export function sharesData({ shareData }: { readonly shareData?: boolean }): boolean {
  return shareData === true || sharesAllData();
}

/** The remedy that ends every refusal which the variable can lift. */
export const ciRemedy = 'in a CI job whose data is thrown away, set CLUSTERCTL_SHARE_DATA=1';
