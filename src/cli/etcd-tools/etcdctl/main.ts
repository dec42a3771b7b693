/** The program `etcdctl`. */
import { runInProcess } from '../cobra/process-host.ts';
import { etcdctl } from './commands.ts';

runInProcess(etcdctl);
