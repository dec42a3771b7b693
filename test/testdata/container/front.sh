# Runs nginx before the application. With FRONT=fixed it gives up a handshake after a second.
timeout=60s
[ "$FRONT" != fixed ] || timeout=1s
cat > nginx.conf << END
daemon off; pid nginx.pid; error_log stderr; events {}
http {
  access_log off; $(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
  server {
    listen 127.0.0.1:$PORT;
    location / { proxy_pass http://127.0.0.1:$CLUSTERCTL_PORT_APP; proxy_connect_timeout $timeout; }
  }
}
END
exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf
