# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: a write without an answer may have happened. Before a client repeats it, it must find out.
cluster: { members: 1 }
setup: [{ etcdctl: put balance 100 }]
run:
  command: node ${APP:-buggy}.mjs # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
probes:
  deposit: { exec: node customer.mjs }
steps:
  - { fault: cut-after 0 --link etcd>app } # the step ends when an answer has been lost, and then the run heals
