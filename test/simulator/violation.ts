/** A guarantee that the simulated cluster has violated. */
export class Violation extends Error {
  override readonly name = 'Violation';
  /** The invariant, in the words of docs/internals/simulation.md. */
  readonly check: string;

  constructor(check: string, message: string) {
    super(message);
    this.check = check;
  }
}
