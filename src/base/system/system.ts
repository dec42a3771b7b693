/** The operating system that this process runs on. */
import type { System } from './api.ts';
import { linux } from './linux.ts';
import { macos } from './macos.ts';

export const system: System = process.platform === 'linux' ? linux : macos;
