#!/usr/bin/env bash
# with-kubernetes.sh COMMAND…: runs a command beside one Kubernetes node, whose store is the bundled member. The node lives in the
# namespaces of with-docker.sh, whose engine builds its images: `docker save NAME | ctr images import -` loads one. The image `pause:1`
# must be loaded before a pod starts. Its network plugin ignores policies. Needs the programs of `kubernetes_tools` in .ci/tools.sh.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ -n "${PRIVATE_DOCKER:-}" ] || exec "$here/with-docker.sh" "$here/with-kubernetes.sh" "$@"
tools=/var/tmp/clusterctl-ci
node=$PRIVATE_DOCKER/kubernetes
address=10.77.0.1
export PATH=$tools/kubernetes/bin:$PATH KUBECONFIG=$node/kubeconfig CONTAINERD_ADDRESS=/run/node.sock CONTAINERD_NAMESPACE=k8s.io
mkdir -p "$node"/{cni,logs}

# The kubelet writes below these folders, and changes settings of the whole kernel unless it reads the values that it wants.
for folder in /var/lib /var/log; do mount -t tmpfs none $folder; done
while read -r setting value; do
  echo "$value" > "$node/${setting##*/}"
  [ ! -e "/proc/sys/$setting" ] || mount --bind "$node/${setting##*/}" "/proc/sys/$setting"
done << END
kernel/keys/root_maxbytes 25000000
kernel/keys/root_maxkeys 1000000
kernel/panic 10
kernel/panic_on_oops 1
vm/overcommit_memory 1
vm/panic_on_oom 0
END
mount --make-rshared /
ip address add $address/32 dev lo
ip route add 10.77.2.0/24 dev lo src $address
iptables --policy FORWARD ACCEPT

token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
echo "$token,admin,1,system:masters" > "$node/tokens"
openssl genrsa -out "$node/signing.pem" 2> /dev/null
cat > "$KUBECONFIG" << END
current-context: node
contexts: [{ name: node, context: { cluster: node, user: admin } }]
clusters: [{ name: node, cluster: { server: "https://$address:6443", insecure-skip-tls-verify: true } }]
users: [{ name: admin, user: { token: "$token" } }]
END
cat > "$node/containerd.toml" << END
version = 2
root = "$node/containerd"
state = "/run/node"
[grpc]
address = "$CONTAINERD_ADDRESS"
[plugins."io.containerd.internal.v1.opt"]
path = "$node/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$tools/cni/usr/lib/cni"
conf_dir = "$node/cni"
END
cat > "$node/cni/pods.conflist" << END
{ "name": "pods", "cniVersion": "0.4.0",
  "plugins": [{ "type": "ptp", "ipam": { "type": "host-local", "subnet": "10.77.1.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }] }
END
cat > "$node/kubelet.yaml" << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$CONTAINERD_ADDRESS
authentication: { webhook: { enabled: false }, anonymous: { enabled: true } }
authorization: { mode: AlwaysAllow }
clusterDomain: cluster.local
clusterDNS: [$address]
resolvConf: ""
volumePluginDir: $node/plugins
failSwapOn: false
failCgroupV1: false
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: { imagefs.available: 0%, nodefs.available: 0% }
imageGCHighThresholdPercent: 100
END
cat > "$node/Corefile" << END
. {
  bind $address
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG
    ttl 1
  }
}
END

# The programs end with the pid namespace.
background() { "$@" > "$node/logs/${1##*/}" 2>&1 & }
await() { timeout 300 sh -c 'until "$@" > /dev/null 2>&1; do sleep 0.5; done' sh "$@" || { tail "$node"/logs/* >&2 && exit 2; }; }
client=(--kubeconfig "$KUBECONFIG")
background "$here/../../dist/path-first/etcd" --data-dir "$node/etcd"
background containerd --config "$node/containerd.toml"
background kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $address --cert-dir "$node/tls" \
  --token-auth-file "$node/tokens" --authorization-mode RBAC --service-cluster-ip-range 10.77.2.0/24 \
  --service-account-issuer https://kubernetes.default.svc --service-account-{signing-,}key-file="$node/signing.pem" \
  --kubelet-preferred-address-types InternalIP
await kubectl get --raw /readyz
background kube-controller-manager "${client[@]}" --leader-elect=false --secure-port 0 --flex-volume-plugin-dir "$node/plugins" \
  --root-ca-file "$node/tls/apiserver.crt" --service-account-private-key-file "$node/signing.pem"
background kube-scheduler "${client[@]}" --leader-elect=false --secure-port 0
background kubelet "${client[@]}" --config "$node/kubelet.yaml" --root-dir "$node/kubelet" --hostname-override node --node-ip $address
# With these zeros, kube-proxy leaves the kernel's connection tracking as it is.
background kube-proxy "${client[@]}" --hostname-override node --conntrack-max-per-core 0 --conntrack-tcp-timeout-{established,close-wait}=0s
background coredns -conf "$node/Corefile"
await kubectl wait --for condition=ready node/node
await kubectl get serviceaccount/default
"$@"
