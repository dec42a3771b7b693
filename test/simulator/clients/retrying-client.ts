/** Repeats failed calls by the rules of the product's client. However often a call is repeated, it must change keys once at most. */
import type { Random } from '../../../src/base/ports.ts';
import { afterFailure, attemptsMax, isRepeatable, pauseBefore } from '../../../src/etcd/client/retry.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';
import { type Attempt, anyServer, type Course, newCourse } from './channel.ts';

export class RetryingClient {
  /** Ends all repetitions. */
  isStopped = false;
  readonly #cluster: Cluster;
  readonly #random: Random;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Returns a call that makes as many attempts as the client would. It passes on the last reply. */
  callOf(attempt: Attempt): Attempt {
    const { checks, machines, world } = this.#cluster;
    return (first, options, done) => {
      const courses: Course[] = [];
      const tryAt = (machine: Machine): void => {
        const course = newCourse();
        if (courses.push(course) === 2 && courses[0]?.path.startsWith('/etcdserverpb.KV/'))
          checks.clients.repeated(courses);
        attempt(machine, { ...options, course }, (reply) => {
          if (courses.length === attemptsMax || !this.#repeats(course)) done(reply);
          else world.after(pauseBefore(courses.length, machines.length, this.#random), () => tryAfter(machine));
        });
      };
      const tryAfter = (last: Machine): void => {
        const next = anyServer(this.#cluster, this.#random, last);
        if (next === undefined || this.isStopped) done(null);
        else tryAt(next);
      };
      tryAt(first);
    };
  }

  #repeats({ path, failure }: Course): boolean {
    const attempted = { isRepeatable: isRepeatable(path), serverCount: this.#cluster.machines.length, hasUser: false };
    return failure !== null && afterFailure(failure, attempted) === 'repeat';
  }
}
