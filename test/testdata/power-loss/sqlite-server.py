"""Serves SQL over HTTP. The arguments are the database, its journal mode and its synchronous setting."""
import http.server, json, os, sqlite3, sys

database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute(f"pragma journal_mode = {sys.argv[2]}")
database.execute("create table if not exists sets (key, value)")
database.execute(f"pragma synchronous = {sys.argv[3]}")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        values = [row[0] for row in database.execute(request["sql"])]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(values).encode())


http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
