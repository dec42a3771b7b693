import { system } from '../../base/system/system.ts';

/** Whether a shell runs this process in the background. Such a job is stopped when it touches the terminal's settings. */
export function isInBackground(): boolean {
  const status = system.status(process.pid);
  return status !== null && status.groupId !== status.foregroundGroupId;
}
