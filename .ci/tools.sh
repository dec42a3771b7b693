# shellcheck shell=bash
# Installs the programs that tests need. Each function returns quickly if its programs are installed.
export REAL_ETCD_DIR="${REAL_ETCD_DIR:-$HOME/.cache/clusterctl/real-etcd}"
# Some tests run these programs as another user, who cannot read our home folder.
programs=/var/tmp/clusterctl-ci
PATH=$programs/nats/bin:$PATH:$programs/valkey/bin
export NEWEST_SERVERS_DIR=$programs OLDEST_NODE=$programs/node22/bin/node

# Builds real etcd 3.6.5 and 3.5.23 from their Go modules, and installs Debian's 3.4.23 and the other programs that tests need.
tools() {
  [ $EUID = 0 ] || { echo "$0: this step needs root, for packages and network namespaces. npm test does not." && return 1; }
  test/interop/real-etcd/build.sh "$REAL_ETCD_DIR" > "$reports/real-etcd.log" 2>&1 || {
    tail -20 "$reports/real-etcd.log"
    return 1
  }
  # The tests of `clusterctl export` verify and run units with systemd, supervisor and libplist-utils.
  apt etcd-server etcd-client curl tmux systemd supervisor libplist-utils python3 redis-server gcc libc6-dev || return
  # The store of the guide to your own Raft is built on this.
  apt python3-pysyncobj || return
  # `stale-primary` is compared with a real standby, through these clients.
  apt postgresql python3-psycopg python3-redis openssl || return
  # These programs count syncs, imitate macOS and slim images, and try the completion.
  apt strace procps lsof iproute2 busybox-static zsh fish || return
  # `clusterctl init` is compared with this.
  apt ruby-foreman || return
  # Other versions format the C helpers differently.
  apt clang-format-14 || return
  # The analyzer of older versions does not know C23.
  [ "$(gcc -dumpversion | cut -d. -f1)" -ge 16 ] || conda gcc gcc=16 || return
  # A project may have this Node, in which the library's client and the preload run.
  conda node22 nodejs=22 || return
  # The pages of reports are measured in this browser.
  apt chromium || return
  # This packs the wheel.
  apt zip || return
  # The client libraries for Python and Java are installed with pip and Maven.
  python3 -m pip --version > /dev/null 2>&1 || apt python3-pip || return
  { command -v mvn && command -v javac; } > /dev/null || apt maven default-jdk-headless || return
  # Debian's NATS 2.9.10 has no `sync_interval`, and its replicas can diverge after a partition.
  [ "$(nats-server --version 2> /dev/null)" = 'nats-server: v2.12.1' ] ||
    GOBIN=$programs/nats/bin go install github.com/nats-io/nats-server/v2@v2.12.1 || return
  # `stale-primary` is also compared with the newest servers.
  conda postgres postgresql && conda redis redis-server && conda valkey valkey-server || return
  # Private servers are compared with the oldest PostgreSQL too, and tried with these clients and neighbours.
  conda oldest-postgres postgresql=13 || return
  apt ruby-activerecord ruby-pg ruby-sidekiq python3-django python3-psycopg2 python3-celery php-cli php-pgsql libpostgresql-jdbc-java pgbouncer locales || return
  apt mariadb-server ruby-mysql2 python3-mysqldb python3-pymysql php-mysql libmariadb-java || return
  conda mysql mysql-server=8.4 mysql-client=8.4 || return
  # Tests run the projects that the generators of Rails and Django write.
  apt ruby-rails bundler puma ruby-sqlite3 || return
  localedef -i en_GB -f UTF-8 en_GB.UTF-8 && go build -C test/interop/private-servers/pgx -o "$programs/pgx/pgx" . || return
  docker_tools || return
  # This compiles the helpers of the release package.
  apt musl-tools || return
  # This module has the histories that Jepsen recorded of etcd.
  go mod download github.com/anishathalye/porcupine@v1.0.3
}

# Unpacks Debian's Docker, so that no service starts, and adds Compose. test/engines/with-docker.sh runs Docker and Compose.
# test/interop/compose-env.test.ts compares env files with the newer Compose.
docker_tools() (
  local folder=$programs/docker place
  apt iptables iproute2 libseccomp2 libdevmapper1.02.1 busybox-static redis-server || exit
  # Builds need a newer client. This Compose passes neither its endpoint nor its context on to buildx, whereas Compose 5 does.
  conda compose2 docker-cli docker-buildx docker-compose=2.39.2 || exit
  [ ! -e "$folder/usr/bin/docker-compose" ] || exit 0
  conda compose docker-compose && unpack "$folder" docker.io containerd runc tini || exit
  mkdir -p "$folder/config/cli-plugins"
  for place in config/cli-plugins usr/bin; do ln -sf "$programs/compose/bin/docker-compose" "$folder/$place/" || exit; done
)

# Adds what test/engines/with-kubernetes.sh needs beside Docker's containerd.
kubernetes_tools() {
  apt openssl && conda kubernetes kubernetes-server kubernetes-node kubernetes-client coredns || return
  [ -d $programs/cni/usr ] || unpack $programs/cni containernetworking-plugins
}

# unpack FOLDER PACKAGE…: extracts Debian's packages without installing them.
unpack() (
  local package
  mkdir -p "$1/packages" && cd "$1/packages" || exit
  apt-get update -q > /dev/null && apt-get -o APT::Sandbox::User=root download -qq "${@:2}" || exit
  for package in *.deb; do dpkg-deb --extract "$package" .. && rm "$package" || exit; done
)

# Installs ruff and mypy into a virtual environment.
python_tools() {
  python3 -m venv --without-pip "$programs/python" &&
    python3 -m pip --python "$programs/python/bin/python" install --quiet --no-compile --requirement sdk/python/requirements-dev.txt
}

# conda NAME PACKAGE…: installs programs from conda-forge into $programs/NAME, once.
conda() {
  local folder=$programs/$1
  [ -d "$folder/bin" ] || micromamba create -y -q -p "$folder" -c conda-forge "${@:2}"
}

# apt PACKAGE…: installs the Debian packages that are missing.
apt() {
  # dpkg also knows packages that were removed, as long as their settings are left.
  [ "$(dpkg -s "$@" 2> /dev/null | grep -c '^Status: .* ok installed$')" = $# ] && return
  apt-get update -q > /dev/null && apt-get install -y -q "$@" > /dev/null
}
