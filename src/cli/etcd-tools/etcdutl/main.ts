/** The program `etcdutl`. */
import { runInProcess } from '../cobra/process-host.ts';
import { etcdutl } from './commands.ts';

runInProcess(etcdutl);
