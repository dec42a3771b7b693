/**
 * Makes Node's HTTP server look for silent connections and for requests that never end. It does that only once it listens, so a server
 * whose connections are accepted elsewhere must be told that it does.
 */
export function boundRequests(server: { emit(event: 'listening'): boolean }): void {
  server.emit('listening');
}
