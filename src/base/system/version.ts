/** The version of clusterctl. The build puts it in place of the variable. */
export const version = process.env['CLUSTERCTL_VERSION'] ?? 'unbundled';
