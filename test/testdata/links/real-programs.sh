#!/bin/bash
# real-programs.sh nftables|clusterctl: cuts libpq, a Go gRPC client and Serf off from their servers, and prints what they have seen.
# It runs in a network namespace of its own, so its ports are free and its firewall rules touch nothing else.
set -eu
[ -n "${IS_APART:-}" ] || IS_APART=1 exec unshare -rn bash "$0" "$@"
ip link set lo up
# PostgreSQL refuses to run as the root of the namespace, and the cut must not need its rights.
as_user() { unshare --map-user=1000 --map-group=1000 "$@"; }
clusterctl() { as_user ../bin/clusterctl "$@" >&2; }
await() { timeout 120 sh -c 'until grep -qs "$0" "$1"; do sleep 0.1; done' "$@" || { tail ./*.seen >&2 && exit 1; }; }

cat > libpq.sh <<'END'
db='host=127.0.0.2 user=test dbname=postgres keepalives_idle=1 keepalives_interval=1 keepalives_count=2 tcp_user_timeout=3000'
until pg_isready -qd "$db"; do sleep 0.2; done
psql "$db" -c "do 'begin raise notice ''before:''; perform pg_sleep(600); end'"
echo "new: $(psql "$db" -c '' 2>&1)"
until psql "$db" -Atc "select 'after:'" 2> /dev/null; do sleep 0.2; done
END
cat > Procfile <<'END'
postgres: postgres -D data -h 127.0.0.2 -k ''
libpq: sh libpq.sh > libpq.seen 2>&1
health: ../health serve 127.0.0.2:9000
grpc: ../health watch 127.0.0.2:9000 > grpc.seen 2>&1
far: serf agent -node far -bind 127.0.0.2 -rpc-addr 127.0.0.1:7374
near: serf agent -node near -bind 127.0.0.3 -config-file serf.json > serf.seen
END
echo '{ "retry_join": ["127.0.0.2"], "retry_interval": "1s", "reconnect_interval": "1s" }' > serf.json
trap 'clusterctl stop' EXIT
if [ "$1" = nftables ]; then clusterctl start --detach; else clusterctl start --detach --links; fi
await before: libpq.seen
await before: grpc.seen
await 'EventMemberJoin: far' serf.seen

if [ "$1" = nftables ]; then
  nft -f - <<'END'
table ip cut {
  chain input {
    type filter hook input priority 0
    ip saddr { 127.0.0.2, 127.0.0.3 } drop
    ip daddr { 127.0.0.2, 127.0.0.3 } drop
  }
}
END
else
  clusterctl fault partition --halves postgres,health,far
fi
SECONDS=0
await new: libpq.seen && echo "libpq has given up twice after $SECONDS s" >&2
await 'EventMemberFailed: far' serf.seen && echo "Serf has lost its peer within $SECONDS s" >&2
await new: grpc.seen && echo "gRPC has given up twice after $SECONDS s" >&2

if [ "$1" = nftables ]; then nft delete table ip cut; else clusterctl fault heal --all; fi
await after: libpq.seen
await after: grpc.seen
timeout 120 sh -c 'until serf members -status alive | grep -q far; do sleep 0.5; done'
cat libpq.seen grpc.seen
grep -o 'EventMember[A-Za-z]*: far' serf.seen | head -n 3
