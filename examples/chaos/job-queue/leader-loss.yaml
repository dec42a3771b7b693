# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: how to test an application of your own. It runs beside a cluster that loses its leader, and a command of yours says
# whether the application has kept its promises. Its README.md tells the story.
cluster: { members: 3 }
run: node shop.js "./${QUEUE:-queue.js}"
load: false # the application is load enough
steps:
  - { wait: 2s }
  - repeat: 3
    do:
      - { fault: delay 100ms } # as between continents; so there is always an order on its way
      - { wait: 2s }
      - { fault: kill leader }
      - { wait: new-leader, within: 10s }
      - { wait: 2s }
      - { fault: heal --all }
      - { wait: caught-up, within: 30s }
expect:
  exec: node audit.js
