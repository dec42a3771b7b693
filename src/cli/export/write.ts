/** Writes the files of an export into a folder that may hold those of an earlier export, and those of other people. */
import {
  closeSync,
  type Dirent,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { err, ok, type Result } from '../../base/result.ts';
import { type ExportFile, signature } from '../../supervisor/export/application.ts';
import { changeWarnings, membershipProblem } from '../../supervisor/export/changes.ts';
import { isEdited, markedText, originOf } from '../../supervisor/export/own-files.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';

/** One of our own files has its signature within this many bytes. */
const signatureWithin = 1024;

interface WriteOptions {
  readonly format: string;
  readonly app: string;
  /** True allows replacing files that are not ours, and changing the members of a cluster. */
  readonly force: boolean;
  /** True allows replacing and removing our own files although they have been edited. */
  readonly overwritesEdits: boolean;
  readonly mode: number;
}

interface Written {
  readonly written: readonly string[];
  readonly removed: readonly string[];
  readonly warnings: readonly string[];
}

/** Writes all files or none, as far as the disk allows, and removes those that an earlier export left over. */
export function writeExport(
  folder: string,
  files: readonly ExportFile[],
  { format, app, force, overwritesEdits, mode }: WriteOptions,
): Result<Written, string[]> {
  makeFolder(folder);
  const ours = signature(format, app);
  const present = readdirSync(folder, { withFileTypes: true });
  const isOurs = (entry: Dirent): boolean => {
    const text = entry.isFile() ? readStart(join(folder, entry.name), signatureWithin).toString() : '';
    return text.includes(ours) && originOf({ name: entry.name, text }, ours) !== 'copy';
  };
  const names = new Set(files.map((file) => file.name));
  const foreign = present.filter((entry) => names.has(entry.name) && !isOurs(entry));
  const unreplaceable = force ? foreign.filter((entry) => entry.isDirectory()) : foreign;
  if (unreplaceable.length > 0) {
    return err(
      unreplaceable.map((one) => {
        const hint = one.isDirectory() ? 'choose another --app' : 'remove it, choose another --app, or give --force';
        return `${join(folder, one.name)} was not written by this export: ${hint}`;
      }),
    );
  }

  const signed = present
    .filter((entry) => (names.has(entry.name) || entry.name.startsWith(app)) && isOurs(entry))
    .map(({ name }) => ({ name, text: readFileSync(join(folder, name), 'utf8') }));
  const earlier = signed.filter((file) => names.has(file.name) || originOf(file, ours) === 'export');
  const kept = signed.filter((file) => !earlier.includes(file)).map(({ name }) => join(folder, name));
  const problem = force ? null : membershipProblem(earlier, files);
  if (problem !== null) {
    return err([
      `${folder}: ${problem}. Change a running cluster with etcdctl member add or remove, ` +
        'or save a snapshot, delete the data of all members, and give --force',
    ]);
  }
  const edited = overwritesEdits
    ? []
    : earlier.filter((file) =>
        isEdited(
          file,
          files.find(({ name }) => name === file.name),
          ours,
        ),
      );
  if (edited.length > 0) {
    return err(
      edited.map(({ name }) => {
        const verb = names.has(name) ? 'overwrite' : 'remove';
        return `${join(folder, name)} has edits, or is from an earlier release, and this export would ${verb} it: export to another folder and compare, or give --overwrite-edits`;
      }),
    );
  }

  for (const file of files) {
    const { name, isSecret } = file;
    const fresh = join(folder, `.${name}.${process.pid}`);
    writeFileSync(fresh, markedText(file, ours), { flag: 'wx', mode: isSecret === true ? 0o600 : mode });
    renameSync(fresh, join(folder, name));
  }
  const removed = earlier.filter(({ name }) => !names.has(name)).map(({ name }) => join(folder, name));
  for (const file of removed) rmSync(file);
  return ok({
    written: files.map(({ name }) => join(folder, name)),
    removed,
    warnings: [
      ...changeWarnings(format, earlier, files),
      ...kept.map((file) => `${file} is kept, because it may be your copy of an exported file: delete it if it is not`),
    ],
  });
}

/** Returns no more than the first bytes of a file, because the folder may contain files of any kind and size. */
function readStart(file: string, bytes: number): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const start = Buffer.alloc(bytes);
    return start.subarray(0, readSync(descriptor, start));
  } finally {
    closeSync(descriptor);
  }
}
