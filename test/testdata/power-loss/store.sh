# store.sh STORE ARG…: runs a store at PORT, with its data in the state folder.
set -e
store=$1 data=$CLUSTERCTL_STATE_DIR/db
shift
mkdir -p -m 700 "$data"
case $store in
  redis) exec redis-server --bind 127.0.0.1 --port "$PORT" --dir "$data" --appendonly yes "$@" ;;
  sqlite) exec python3 sqlite-server.py "$data/sets.db" "$@" ;;
  etcd)
    # Without any sync, etcd would lose its own membership, and never respond again.
    if [ "$2" = --unsafe-no-fsync ] && [ ! -e "$data/member" ]; then
      (until curl -sf "http://127.0.0.1:$PORT/health"; do sleep 0.1; done && sync "$data"/member/*/*) &
    fi
    exec "$@" --data-dir "$data" --listen-peer-urls "http://127.0.0.1:$PORT_PEER" \
      --listen-client-urls "http://127.0.0.1:$PORT" --advertise-client-urls "http://127.0.0.1:$PORT"
    ;;
  postgres)
    for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
    # The first run prepares a small cluster, which all runs copy. Outside a cache, the search would take it for shared data.
    prepared=.cache/postgres
    if [ ! -e "$prepared" ]; then
      initdb --no-sync --wal-segsize=1 "$prepared"
      printf '%s\n' 'create table sets (key text, value text)' 'update pg_database set datistemplate = false' \
        'drop database template0' 'drop database template1' | postgres --single -D "$prepared" postgres
      pg_resetwal "$prepared"
    fi
    if [ ! -e "$data/PG_VERSION" ]; then
      cp -RT "$prepared" "$data.new"
      mv -T "$data.new" "$data"
    fi
    # A power failure during a start can leave an empty lock file, with which PostgreSQL refuses to start.
    [ -s "$data/postmaster.pid" ] || rm -f "$data/postmaster.pid"
    exec postgres -D "$data" -h 127.0.0.1 -p "$PORT" -k '' "$@"
    ;;
esac
