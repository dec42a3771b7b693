defaults: { cwd: . }
processes:
  db1: &database { ports: [sql], dependsOn: [etcd], ready: { http: /readiness } }
  db2: *database
  table: { dependsOn: [db1, db2], ready: finished }
clusters:
  db:
    members: [db1, db2]
    # PostgreSQL is asked, because Patroni's API goes on calling a primary "master" while it is shut down.
    exec: psql -XAt -h 127.0.0.1 -p $PORT_SQL -U postgres -c 'show transaction_read_only' || echo down
    leader: "off"
