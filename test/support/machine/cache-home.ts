import { homedir } from 'node:os';
import { join } from 'node:path';

/** The XDG_CACHE_HOME for programs that get an environment of their own. Without it, each stack compiles the C helpers, which takes seconds. */
export const cacheHome: string = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache');
