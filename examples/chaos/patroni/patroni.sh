# Patroni with its PostgreSQL. Its API listens at PORT, and PostgreSQL at PORT_SQL. PostgreSQL refuses to run as root.
name=${PS%.*}
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done # where Debian has it
hosts=$(echo "$CLUSTERCTL_ENDPOINTS" | sed 's|http://||g')
export PATRONI_NAME="$name" PATRONI_ETCD3_HOSTS="$hosts"
export PATRONI_RESTAPI_LISTEN="127.0.0.1:$PORT" PATRONI_RESTAPI_CONNECT_ADDRESS="127.0.0.1:$PORT"
export PATRONI_POSTGRESQL_LISTEN="127.0.0.1:$PORT_SQL" PATRONI_POSTGRESQL_CONNECT_ADDRESS="127.0.0.1:$PORT_SQL"
export PATRONI_POSTGRESQL_DATA_DIR="${CLUSTERCTL_STATE_DIR:?}/$name" PATRONI_POSTGRESQL_PGPASS="$CLUSTERCTL_STATE_DIR/$name.pgpass"
exec patroni patroni.yml
