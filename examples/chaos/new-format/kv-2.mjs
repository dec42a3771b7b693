// Version 2 writes JSON, and skips other lines as damaged. Those include all lines of version 1, unless APP=fixed.
import { serve } from './server.mjs';

serve({
  encode: JSON.stringify,
  decode(line) {
    if (line.startsWith('{')) return JSON.parse(line);
    const [key, value] = line.split(' ');
    return process.env.APP === 'fixed' && value !== undefined ? { key, value } : null;
  },
});
