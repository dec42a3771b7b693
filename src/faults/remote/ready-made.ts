/** The commands for the clusters of `export compose` and `export kubernetes`, whose members have the names of their services or pods. Pure. */
import { type FaultCommands, type FaultLines, noCommands } from './commands.ts';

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

const kubectl: Lines = {
  stop: { run: 'kubectl delete "pod/$MEMBER"', heal: newPod },
  restart: { run: 'kubectl delete "pod/$MEMBER"' },
  partition: {
    run: `kubectl apply --filename=- <<END\n${policy}\nEND`,
    heal: 'kubectl delete --ignore-not-found "networkpolicy/clusterctl-isolate-$MEMBER"',
  },
};

const beyondKubectl = {
  kill: 'kubectl always sends SIGTERM first, on which a leader hands over; use stop or partition, or a command of yours that sends SIGKILL on the node',
  pause:
    'nothing within a pod can suspend its first process; use partition, or a command of yours that sends SIGSTOP on the node',
};

export const readyMade = new Map<string, FaultCommands>([
  ['compose', { ...noCommands, kinds: new Map(Object.entries(compose)) }],
  ['kubectl', { ...noCommands, kinds: new Map(Object.entries(kubectl)), whyMissing: beyondKubectl }],
]);
