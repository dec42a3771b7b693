import type { Link, LinkBackend, LinkObservation, LinkRule } from '../model/link-backend.ts';
import { firstFailure, type Outcome, success } from '../model/tools.ts';
import type { ProxyThread } from '../proxy/thread.ts';
import type { ClusterFabric } from './cluster-fabric.ts';

export interface Carriers extends Pick<LinkBackend, 'bypass' | 'whyUnused' | 'gaps'> {
  /** Supports exactly the bundled members. */
  readonly admin: LinkBackend;
  readonly fabric: Pick<ClusterFabric, 'supports' | 'checkRule'>;
  readonly proxy: Pick<ProxyThread, 'isStarted' | 'ask'>;
}

export function linksOf({ admin, fabric, proxy, ...ofRelay }: Carriers): LinkBackend {
  /** Prefers the admin socket to the fabric, because it needs only one end of a link, and sees message types. */
  const carrierOf = ({ from, to, isRelayed }: Link): 'relay' | 'admin' | 'fabric' => {
    if (isRelayed) return 'relay';
    return admin.supports(from).ok || admin.supports(to).ok ? 'admin' : 'fabric';
  };
  const onAdmin = (link: Link) => carrierOf(link) === 'admin';
  const onFabric = (link: Link) => carrierOf(link) === 'fabric';
  const onProxy = (link: Link) => !onAdmin(link);
  /** A real member's request does not name its sender, so a bundled receiver cannot apply the rule to the request. */
  const requestRuleOf = (rule: LinkRule): LinkRule[] => {
    const requester = [rule.from, rule.to].find((name) => !admin.supports(name).ok && fabric.supports(name).ok);
    if (requester === undefined || rule.messages !== undefined) return [];
    return [{ ...rule, requester, mode: rule.mode === 'drop' ? 'hold' : rule.mode }];
  };

  return {
    supports: (name) => (admin.supports(name).ok ? success : fabric.supports(name)),
    ...ofRelay,

    async setLinks(rules: readonly LinkRule[]): Promise<Outcome> {
      const checked = firstFailure(rules.filter(onFabric).map((rule) => fabric.checkRule(rule)));
      if (!checked.ok) return checked;
      const proxyRules = rules.flatMap((rule) => (onProxy(rule) ? rule : requestRuleOf(rule)));
      const inProxy = proxy.isStarted ? proxy.ask('setRules', proxyRules) : success;
      return firstFailure(await Promise.all([admin.setLinks(rules.filter(onAdmin)), inProxy]));
    },

    async observed(among?: ReadonlySet<string>): Promise<readonly LinkObservation[]> {
      const [own, inProxy] = await Promise.all([admin.observed(among), proxy.isStarted ? proxy.ask('observed') : null]);
      // Bundled members may connect through the fabric too, but they count their messages themselves.
      return [...own, ...(inProxy?.ok ? inProxy.value.filter(onProxy) : [])];
    },

    async probe(links: readonly Link[]): Promise<readonly Link[]> {
      const [own = []] = await Promise.all([
        admin.probe?.(links.filter(onAdmin)),
        proxy.isStarted && proxy.ask('probe', links.filter(onFabric)),
      ]);
      return [...own, ...links.filter(onFabric)];
    },
  };
}
