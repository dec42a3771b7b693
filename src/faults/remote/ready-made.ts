/** The commands for the clusters of `export compose` and `export kubernetes`, whose members have the names of their services or pods. Pure. */
import type { FaultLines } from './commands.ts';

type Lines = Readonly<Record<string, FaultLines>>;

const service = (verb: string) => `docker compose ${verb} "$MEMBER"`;
const container = [
  `container=$(${service('ps --all --quiet')})`,
  `project=$(docker inspect --format '{{index .Config.Labels "com.docker.compose.project"}}' "$container")`,
].join(' && ');

const compose: Lines = {
  kill: { run: service('kill'), heal: service('start') },
  stop: { run: service('stop'), heal: service('start') },
  pause: { run: service('pause'), heal: service('unpause') },
  restart: { run: service('restart') },
  partition: {
    run: `${container} && docker network disconnect "$project"_default "$container"`,
    // Without the alias, the others would not find it by its name.
    heal: `${container} && docker network connect --alias "$MEMBER" "$project"_default "$container"`,
  },
};

/** Lets in nothing but clients and probes, and lets nothing out. */
const policy = `apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: "clusterctl-isolate-$MEMBER" }
spec:
  podSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: "$MEMBER" } }
  policyTypes: [Ingress, Egress]
  ingress: [{ ports: [{ port: 2379 }] }]`;

/** The StatefulSet makes a new pod by itself. */
const newPod = 'kubectl wait --for=create "pod/$MEMBER"';

/** There is no pause, because nothing within a pod can suspend its first process. */
const kubectl: Lines = {
  kill: { run: 'kubectl delete --now "pod/$MEMBER"', heal: newPod },
  stop: { run: 'kubectl delete "pod/$MEMBER"', heal: newPod },
  restart: { run: 'kubectl delete "pod/$MEMBER"' },
  partition: {
    run: `kubectl apply --filename=- <<END\n${policy}\nEND`,
    heal: 'kubectl delete --ignore-not-found "networkpolicy/clusterctl-isolate-$MEMBER"',
  },
};

export const readyMade: ReadonlyMap<string, Lines> = new Map(Object.entries({ compose, kubectl }));
