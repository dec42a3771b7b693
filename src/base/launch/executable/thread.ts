/** What each thread of the single executable runs first. Its argument is the path of a script in `dist`. */
import { join } from 'node:path';
import { mount } from './mount.ts';

const script = process.argv.at(-1) ?? '';
mount(join(script, '..', '..'))(script);
