// Version 1 writes `KEY VALUE`.
import { serve } from './server.mjs';

serve({
  encode: ({ key, value }) => `${key} ${value}`,
  decode(line) {
    const [key, value] = line.split(' ');
    return value === undefined ? null : { key, value };
  },
});
