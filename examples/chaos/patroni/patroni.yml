scope: shop
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 4
    synchronous_mode: true # only a standby that has every commit is promoted
    postgresql: { use_pg_rewind: true }
  initdb: [data-checksums, no-sync, auth: trust]
postgresql:
  parameters: { unix_socket_directories: '' }
  basebackup: { checkpoint: fast }
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator, password: example }
