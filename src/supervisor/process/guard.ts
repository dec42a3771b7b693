/**
 * Runs a small shell that outlives the supervisor for a moment. If the supervisor dies without warning (kill -9, out of memory), the shell
 * kills everything that the supervisor ran and gives back the terminal that a dashboard had. It notices the death when its standard input
 * ends.
 */

import { isatty } from 'node:tty';
import { within } from '../../base/async/within.ts';
import { runShell, type Shell } from '../../base/shell/shell.ts';
import { system } from '../../base/system/system.ts';
import { outputDescriptors, tagVariable } from './scan.ts';

/**
 * The guard reads these lines:
 * - `+ID` for a group or a daemon that has started, and `+OUTPUT` for the pipes or a socket that it writes to; the same with `-` when it is over
 * - `/FOLDER` for a folder that is removed with the run
 * - `undo TEXT` for the text that gives the terminal back at the moment
 * - `bye` before an orderly end
 *
 * If the input ends without `bye`, the guard writes that text, without waiting for a terminal that is blocked. It kills the groups and
 * then all processes that carry the run's tag or have one of the outputs. Some may have been forked in the meantime, so it looks
 * again until it has found nothing twice. Finally it removes the folders.
 */
const script = `trap '' INT TERM HUP
search() {
${system.searchScript(tagVariable, outputDescriptors)}
}
known=' '
folders=
undo=
while read -r line; do
  case $line in
    +*) known="$known\${line#+} " ;;
    -*) case $known in *" \${line#-} "*) known="\${known%% \${line#-} *} \${known#* \${line#-} }" ;; esac ;;
    /*) folders="$folders\${folders:+
}$line" ;;
    undo*) undo=\${line#undo} ;;
    bye) exit 0 ;;
  esac
done
[ -z "$undo" ] || printf %s "\${undo# }" >&3 &
exec 3>&-
outputs=
for one in $known; do
  case $one in
    clusterctl-pipes-*) outputs="$outputs\${outputs:+
}$one" ;;
    s*) outputs="$outputs\${outputs:+
}socket:[\${one#s}]" ;;
    *) kill -s KILL -- "-$one" || kill -s KILL "$one" ;;
  esac
done
round=0
empty=0
while [ $round -lt 10 ] && [ $empty -lt 2 ]; do
  found=$(search "$1")
  empty=$((empty + 1))
  [ -z "$found" ] || empty=0
  for pid in $found; do kill -s KILL "$pid"; done
  round=$((round + 1))
done
printf '%s\\n' "$folders" | while read -r folder; do
  [ -z "$folder" ] || rm -rf -- "$folder"
done
`;

/** A guard that takes longer to end, perhaps because it is suspended, is killed. After the same time again it is left alone. */
const closeGraceMs = 1_000;

export class Guard {
  /** If it cannot start, or is killed, the supervisor goes on without it. */
  readonly #shell: Shell;
  /** The items that the guard has been told for each group. */
  readonly #items = new Map<number, readonly string[]>();
  /** Lines that have not been sent yet. */
  #unsent = '';

  /** `runTag` is what the tags of all instances of the run begin with. */
  constructor(runTag: string) {
    this.#shell = runShell(script, {
      args: ['clusterctl-guard', runTag],
      cwd: '/',
      // No variable here may carry the tag of the run, or the guard would find itself.
      env: { PATH: `${process.env['PATH'] ?? ''}:/usr/bin:/bin` },
      stdio: ['pipe', 'ignore', 'ignore', isatty(1) ? 1 : 'ignore'],
    });
    this.#shell.child.unref();
  }

  /** `outputs` are what it writes to, as `outputsOf` returns them. */
  groupStarted(groupId: number, outputs: readonly string[]): void {
    const items = [String(groupId), ...outputs];
    this.#items.set(groupId, items);
    for (const item of items) this.#note(`+${item}`);
  }

  groupOver(groupId: number): void {
    for (const item of this.#items.get(groupId) ?? []) this.#note(`-${item}`);
    this.#items.delete(groupId);
  }

  /** Registers a folder by its absolute path. If the supervisor is killed, the folder is removed with everything in it. */
  ownFolder(folder: string): void {
    if (!folder.includes('\n')) this.#note(folder);
  }

  /** Sets the text that gives back the terminal on standard output if the supervisor dies without doing so. Empty if there is none. */
  terminalTaken(undo: string): void {
    this.#note(`undo ${undo}`);
    this.#flush(); // the next moment may be the last
  }

  /** Ends the guard. Call this when nothing of the run is alive any more. Takes at most two seconds. */
  async close(): Promise<void> {
    this.#shell.child.ref();
    this.#note('bye');
    this.#flush();
    this.#shell.child.stdin?.end();
    const killing = setTimeout(() => this.#shell.child.kill('SIGKILL'), closeGraceMs);
    await within(this.#shell.exited, 2 * closeGraceMs);
    clearTimeout(killing);
  }

  /**
   * Queues a line for the guard. On Linux, a hundred starts in a row become one message. It is sent before any output of the new processes
   * is read, because later the supervisor may be gone. On macOS the guard cannot see the tags of Apple's own programs, so each line is
   * sent at once.
   */
  #note(line: string): void {
    if (this.#unsent === '' && system.name === 'Linux') queueMicrotask(() => this.#flush());
    this.#unsent += `${line}\n`;
    if (system.name !== 'Linux') this.#flush();
  }

  #flush(): void {
    const { stdin } = this.#shell.child;
    if (this.#unsent !== '' && stdin?.writable === true) stdin.write(this.#unsent);
    this.#unsent = '';
  }
}
