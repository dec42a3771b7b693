#!/bin/sh
# default-lab.sh debian|homebrew FOLDER: runs PostgreSQL and Redis at their default addresses until its input ends. Needs root, and
# namespaces of its own for the network and the mounts. Prints a line when they are ready.
# debian: the server is another user's, and takes a peer login or a password. homebrew: it is the developer's, and trusts everybody.
set -eu
ip link set lo up
mount -t tmpfs -o mode=755 lab /run
install -d -m 777 /run/postgresql "$2"
cd "$2"
if [ "$1" = debian ]; then owner=daemon logins='--auth-local=peer --auth-host=scram-sha-256'; else owner=nobody logins=--auth=trust; fi
as_user() { user=$1 && shift && setpriv --reuid="$user" --regid="$(id -g "$user")" --clear-groups "$@"; }
# shellcheck disable=SC2086 # two flags
as_user $owner initdb --no-sync $logins --encoding=UTF8 data > /dev/null
as_user $owner pg_ctl -s -w -D data -l log -o -F start
trap 'redis-cli shutdown; as_user $owner pg_ctl -s -D data -m immediate stop' EXIT
as_user $owner psql -Xq postgres -c "create role shop login password 'pw'"
[ $owner = nobody ] || as_user $owner psql -Xq postgres -c 'create role nobody login in role shop'
for database in shop shop_queue; do
  as_user $owner createdb -O shop $database
  as_user $owner psql -Xq $database -c 'set role shop' -c 'create table orders (client text)'
done
as_user nobody redis-server --bind 127.0.0.1 --save '' --daemonize yes > /dev/null
until redis-cli ping > /dev/null 2>&1; do sleep 0.05; done
echo ready
read -r _ || :
