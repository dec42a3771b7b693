# Runs PostgreSQL, which refuses to be root. Its user may be unable to enter the state folder.
bin=$(echo /usr/lib/postgresql/*/bin)
[ "$(id -u)" != 0 ] || exec setpriv --reuid nobody --regid nogroup --clear-groups sh "$0"
[ -d data ] || "$bin/initdb" --no-sync --auth trust --username postgres data
exec "$bin/postgres" -D data -h 127.0.0.1 -p "$PORT" -k ''
