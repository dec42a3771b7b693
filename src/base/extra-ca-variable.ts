/**
 * Node parses the certificates in the file that this variable names at every start, which takes longer than the rest of the start. Programs
 * that need none of them get the variable under another name, and pass it on to the processes that they start.
 */
export const extraCaVariable = 'NODE_EXTRA_CA_CERTS';
/** The other name, which `scripts/shim.sh` uses, too. */
export const extraCaVariableAside = `CLUSTERCTL_${extraCaVariable}`;
