# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: a member that is cut off from its peers keeps its watches open, and sends them nothing. Ask it to have a leader.
setup: [{ etcdctl: put colour red }]
run:
  command: node ${APP:-buggy}.mjs # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
steps:
  - { fault: "partition --isolate used-by:app" } # the page still reaches this member
  - { etcdctl: put colour green, on: majority, expect: { exec: node shows.mjs green } }
