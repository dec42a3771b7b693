/** Questions from one simulated member to another, and their answers. Both cross the simulated network. */
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { Machine } from './machine.ts';
import type { Network } from './network.ts';
import type { World } from './world.ts';

export type Ask = <T>(
  peer: Machine | null,
  timeoutMs: number,
  question: (member: LocalMember) => Promise<T>,
) => Promise<T | null>;

/** Returns a function that asks members on other machines. The answer is null if none arrives in time. */
export function questionsOf(local: Machine, world: World, network: Network): Ask {
  return <T>(peer: Machine | null, timeoutMs: number, question: (member: LocalMember) => Promise<T>) =>
    new Promise<T | null>((resolve) => {
      const answer = (value: T | null): void => local.run(() => resolve(value));
      const timer = world.after(timeoutMs, () => answer(null));
      const refused = (): void => {
        timer.cancel();
        answer(null);
      };
      if (peer === null || !peer.isRunning) {
        refused();
        return;
      }
      const asked = (): void => {
        if (peer.member === null) refused();
        peer.runMember((member) => {
          question(member).then((value) => {
            network.send(peer.number, local.number, () => {
              timer.cancel();
              answer(value);
            });
          }, refused);
        });
      };
      network.send(local.number, peer.number, asked);
    });
}
