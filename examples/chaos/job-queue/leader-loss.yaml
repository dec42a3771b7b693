# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: how to test an application of your own. It runs beside a cluster that loses its leader, and a command of yours says
# whether the application has kept its promises. Its README.md tells the story.
cluster: { members: 3, recovery: etcd }
run: node shop.js "./${QUEUE:-queue.js}"
load: false # the application is load enough
steps:
  - { wait: 2s }
  - { fault: delay 100ms, for: 20s } # as between continents; so there is always an order on its way
  - repeat: 3
    do:
      - { fault: kill leader, for: 1s }
      - { wait: new-leader, within: 10s }
      - { wait: 4s } # the member is back, and has caught up
expect:
  exec: node audit.js
