import type { FaultLink } from '../../../src/supervisor/observe/model.ts';

/** Returns the links of a fault that cuts these directions, which are written as `from>to`. */
export function cutLinks(...directions: readonly string[]): FaultLink[] {
  return directions.map((direction) => {
    const [from = '', to = ''] = direction.split('>');
    return { from, to, cut: true, loss: 0, delayMs: 0 };
  });
}
