#!/bin/sh
# mysql-lab.sh mariadb|mysql FOLDER: runs that server at the default addresses until its input ends. Needs root, and namespaces of its own for
# the network and the mounts. Prints a line when it is ready.
# mariadb: the server is another user's, as on Debian. mysql: it is the developer's, as from Homebrew. Root has no password in either.
set -eu
ip link set lo up
mount -t tmpfs -o mode=755 lab /run
install -d -m 777 /run/mysqld "$2"
cd "$2"
if [ "$1" = mariadb ]; then owner=daemon; else owner=nobody; fi
as_owner="setpriv --reuid=$owner --regid=$(id -g $owner) --clear-groups"
flags="--no-defaults --datadir=$PWD/data --innodb-flush-log-at-trx-commit=0"
# shellcheck disable=SC2086 # several words each
if [ "$1" = mariadb ]; then
  server="mariadbd $flags"
  $as_owner mariadb-install-db $flags --skip-test-db --auth-root-authentication-method=normal
else
  server="${NEWEST_SERVERS_DIR:-/var/tmp/clusterctl-ci}/mysql/bin/mysqld $flags --mysqlx=OFF --innodb-flush-method=nosync"
  $as_owner $server --initialize-insecure
fi > log 2>&1
$as_owner $server --bind-address=127.0.0.1 --socket=/run/mysqld/mysqld.sock > log 2>&1 &
trap 'kill -KILL $!; wait' EXIT
until mariadb -e 'DO 1' 2> /dev/null; do sleep 0.05; done
mariadb -e "CREATE DATABASE shop; CREATE TABLE shop.orders (client text); CREATE USER shop@localhost IDENTIFIED BY 'p#w'; GRANT ALL ON shop.* TO shop@localhost"
echo ready
read -r _ || :
