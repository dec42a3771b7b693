# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a cluster goes from etcd 3.6 to 3.7 and back without losing a write. Once the last member runs 3.7, the cluster raises its
# version, and 3.6 refuses its data. The way back therefore begins with `etcdctl downgrade enable`. Add your application with `run:`.
cluster: { etcdVersion: 3.6 }
load: { puts: 50/s, gets: 50/s, leases: 2/s, watchers: 3 }
steps:
  - { fault: restart etcd1 --etcd-version 3.7 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd2 --etcd-version 3.7 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd3 --etcd-version 3.7 }
  - { wait: caught-up, within: 30s }
  - run: |
      for url in $(echo "$CLUSTERCTL_ENDPOINTS" | tr , ' '); do
        until curl -s "$url/version" | grep -q '"storage":"3.7'; do sleep 1; done
      done
  - etcdctl: downgrade enable 3.6
  - run: |
      for url in $(echo "$CLUSTERCTL_ENDPOINTS" | tr , ' '); do
        until curl -s "$url/version" | grep -q '"storage":"3.6'; do sleep 1; done
      done
  - { fault: restart etcd1 --etcd-version 3.6 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd2 --etcd-version 3.6 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd3 --etcd-version 3.6 }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, leases: true, watches: true, writeGap: < 10s }
