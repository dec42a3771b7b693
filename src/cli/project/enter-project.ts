/** Lets a command that reads the files of a project work in its subfolders. */
import { existsSync, statSync } from 'node:fs';
import type { RunOptions } from '../../run/options.ts';
import { configFile } from '../../run/project/read-config.ts';
import { envFilesOf } from '../../run/project/read-env.ts';
import { projectFolder } from './project-folder.ts';

/** Enters the project's folder if the user owns it, unless options name paths or this folder has project files. */
export function enterProject(options: RunOptions, project = projectFolder()): void {
  const { procfile, config, envFiles, stateDir, etcd } = options;
  if ([procfile, config, envFiles, stateDir, etcd].some((path) => path !== null)) return;
  if ([configFile(options), ...envFilesOf(options)].some((file) => existsSync(file))) return;
  if (statSync(project).uid === process.getuid?.()) process.chdir(project);
}
