/** Makes a failing trial smaller. Pure: `fails` runs a trial, and resolves to whether it fails in the same way. */
import { isTimed, type Trial } from './trial.ts';

type Fails = (trial: Trial) => Promise<boolean>;

/** No shorter time is tried. A fault might not even take effect in it. */
const timeMinMs = 750;

/** Removes faults until each one that is left is needed. The trials of a round run at once. */
export async function withFewerFaults(trial: Trial, fails: Fails): Promise<Trial> {
  if (trial.length < 2) return trial;
  const smaller = trial.map((_, at) =>
    trial.flatMap((fault, place) => (place === at ? [] : { ...fault, isBehind: fault.isBehind && place !== at + 1 })),
  );
  const failing = smaller[(await Promise.all(smaller.map(fails))).indexOf(true)];
  return failing === undefined ? trial : withFewerFaults(failing, fails);
}

/** Halves each time for as long as a quarter would do. A time that is just long enough would fail only now and then. */
export async function withShorterTimes(trial: Trial, fails: Fails): Promise<Trial> {
  let best = trial;
  for (const [at, fault] of trial.entries()) {
    const lasting = (ms: number) => best.with(at, { ...fault, ms: Math.round(ms) });
    for (let { ms } = fault; isTimed(fault) && ms / 4 >= timeMinMs && (await fails(lasting(ms / 4))); ms /= 2)
      best = lasting(ms / 2);
  }
  return best;
}
