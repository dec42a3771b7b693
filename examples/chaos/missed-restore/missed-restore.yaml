# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: after a restore, etcd hands out the same revisions again. A watch that continues where it stopped waits, without an error.
cluster: { members: 1 }
setup: [{ etcdctl: put price 10 }]
run:
  command: node ${APP:-buggy}.mjs # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
steps:
  - { fault: snapshot }
  - { etcdctl: put price 20, expect: { exec: node shows.mjs 20 } }
  - { fault: restore, expect: { exec: node shows.mjs 10 } }
