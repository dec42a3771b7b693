/**
 * Makes one connection to a Redis primary behave like a connection to a read-only replica. Pure.
 *
 * Redis has no read-only sessions. So the filter gives each write the name of a command that does not exist: a
 * *marker*. The server refuses the marker in its turn, and fails an open transaction, as a replica would. The error
 * quotes the marker, and is replaced. No stored value can be mistaken for that error, because values are never sent as
 * errors.
 *
 * A further marker precedes each question about the role, and the marker's error is dropped: the next response is the
 * answer. Counting responses instead would go wrong with subscriptions, `MONITOR` and `CLIENT REPLY`, and then change a
 * value. They are counted only before a login: see `replica-login.ts`.
 */
import type { Address } from '../../../supervisor/participant.ts';
import { FrameRewriter } from '../frame-rewriter.ts';
import type { ReadOnlyFilter, ReadOnlyListener } from '../read-only-filter.ts';
import { LoginMarkers } from './replica-login.ts';
import { ReplicaRequests } from './replica-requests.ts';
import { ReplicaResponses } from './replica-responses.ts';

/** `primary` is the address that the replica claims to follow. */
export function replicaFilter(listener: ReadOnlyListener, primary: Address): ReadOnlyFilter {
  const login = new LoginMarkers();
  const requests = new ReplicaRequests(login);
  const responses = new ReplicaResponses(listener, primary, login, (id) => requests.takeQuestionsOf(id));
  const up = new FrameRewriter((bytes, start) => requests.handle(bytes, start));
  const down = new FrameRewriter((bytes, start) => responses.handle(bytes, start));
  return { up: (chunk) => up.push(chunk), down: (chunk) => down.push(chunk) };
}
