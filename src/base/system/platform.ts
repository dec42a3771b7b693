/** What works on a machine, as `check --platform` prints it and as a report records it. Pure. */

export interface Platform {
  /** As in `process.platform` and `process.arch`. */
  readonly os: string;
  readonly arch: string;
  readonly kernel: string;
  readonly node: string;
  readonly root: boolean;
  readonly features: readonly Feature[];
}

export type Feature = { readonly name: 'link-faults' | 'dropped-packets' | 'disk-faults' | 'terminals' } & (
  | { readonly state: 'available' }
  | { readonly state: 'limited' | 'unavailable'; readonly reason: string; readonly remedy: string }
);

export function machineText({ os, arch, kernel, node, root }: Platform): string {
  return `${os} ${kernel} ${arch}, Node ${node}${root ? ', as root' : ''}`;
}

export function featureText({ name, state }: Feature): string {
  return `${name.replace('-', ' ')}: ${state}`;
}

/** Returns one line, without reasons and remedies. */
export function platformText(platform: Platform): string {
  return [machineText(platform), ...platform.features.map(featureText)].join('; ');
}
