import { join } from 'node:path';

/**
 * The folder with the programs that a run starts: `shims/etcd`, and the threads beside it. The build puts everything that imports this file
 * into the same folder.
 */
export const programsFolder = __dirname;

export const examplesFolder = join(programsFolder, '..', 'examples', 'chaos');
export const manualFolder = join(programsFolder, '..', 'docs');
