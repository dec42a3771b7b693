/** How a client on this machine reaches an etcd, and the certificates that it uses. This crosses the control socket as JSON. */

export interface MemberEndpoint {
  /** A URL with http, https, unix or unixs, as etcd writes its client URLs. */
  readonly url: string;
  /** The absolute path of the socket for a unix URL, else null. */
  readonly socket: string | null;
  /**
   * The authority that must have signed the member's certificate. Null means that nobody checks it. All files are PEM, with absolute paths.
   */
  readonly cacert: string | null;
  /** The client certificate for members that ask for one. Either both this and `key` are set, or neither. */
  readonly cert: string | null;
  readonly key: string | null;
  /** Only for a member that runs elsewhere: whether its certificate is checked, without `cacert` against the system's authorities. */
  readonly isVerified?: boolean;
  /** The address of its HTTP pages, if `url` serves only gRPC. */
  readonly httpUrl?: string;
}

/** Returns the endpoint for a URL that needs no certificates. */
export function plainEndpoint(url: string): MemberEndpoint {
  return { url, socket: null, cacert: null, cert: null, key: null };
}

/** Returns the endpoint of the HTTP pages. */
export function httpEndpoint(endpoint: MemberEndpoint): MemberEndpoint {
  const { httpUrl } = endpoint;
  return httpUrl === undefined ? endpoint : { ...endpoint, url: httpUrl, socket: null };
}

export function isSecure({ url }: MemberEndpoint): boolean {
  return /^(?:https|unixs):/.test(url);
}

/** Holds the endpoints that etcdctl uses inside a test if it is given none. */
export const testEndpointsVariable = 'CLUSTERCTL_TEST_ENDPOINTS';
