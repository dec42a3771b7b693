/** The program that runs clusters of processes for another program. */
import { runHost } from './host-loop.ts';

runHost(null);
