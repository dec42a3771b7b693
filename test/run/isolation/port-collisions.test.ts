import { expect, it } from 'vitest';
import { failedPortIn } from '../../../src/run/isolation/routing/port-collisions.ts';

it.each([
  ['Error: listen EADDRINUSE: address already in use :::8080', 8080],
  ['2027/01/09 10:00:00 listen tcp 0.0.0.0:8080: bind: address already in use', 8080],
  ['Web server failed to start. Port 8080 was already in use.', 8080],
  ["error while attempting to bind on address ('127.0.0.1', 8080): address already in use", 8080],
  ['starting\nOSError: [Errno 98] Address already in use', 3000],
  ['listen EADDRINUSE: address already in use :::4000', undefined],
  ['Port 3000 is in use, trying another one...', undefined],
  ['Starting inspector on 127.0.0.1:3000 failed: address already in use', undefined],
])('reads %j as a failure on port %s', (output, port) => {
  expect(failedPortIn(output, [3000, 8080])).toBe(port);
});
