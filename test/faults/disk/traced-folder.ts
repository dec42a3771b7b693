/** Runs Python programs under a disk tracer that is built with sanitizers. Neither of them runs as root. */
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, onTestFinished } from 'vitest';
import type { Result } from '../../../src/base/result.ts';
import type { TracerResponse } from '../../../src/faults/disk/protocol.ts';
import { DiskTracer } from '../../../src/faults/disk/tracer.ts';
import type { PowerLoss } from '../../../src/faults/model/tools.ts';

const sources = fileURLToPath(new URL('../../../src/faults/disk', import.meta.url));
const unprivileged = process.getuid?.() === 0 ? 'setpriv --reuid=65534 --regid=65534 --clear-groups' : '';

/** `attempt` prints the result of a call, or the name of its error. */
const prelude = `
import ctypes, errno, mmap, os, sys, time
libc = ctypes.CDLL(None, use_errno=True)
os.umask(0); os.makedirs('data', exist_ok=True); os.chdir('data')
def opened(name, flags=0): return os.open(name, os.O_RDWR | os.O_CREAT | flags)
def synced(name, text):
    fd = opened(name); os.write(fd, text); os.fsync(fd); return fd
def flush(fd, flags, start=0): checked(libc.sync_file_range(fd, ctypes.c_long(start), ctypes.c_long(0), flags))
def write_direct(name, text):
    aligned = mmap.mmap(-1, len(text)); aligned[:] = text; os.write(opened(name, os.O_DIRECT), aligned)
def checked(result):
    if result < 0: raise OSError(ctypes.get_errno(), '')
def attempt(call):
    try: print(call())
    except OSError as error: print(errno.errorcode[error.errno])
`;

/** Resolves to the path of the program, and the function that removes it. */
export async function buildTracer(): Promise<readonly [string, () => void]> {
  const folder = publicFolder();
  const files = readdirSync(sources).filter((file) => file.endsWith('.c'));
  const flags = ['-g', '-Wall', '-Wextra', '-Werror', '-fsanitize=address,undefined', '-fno-sanitize-recover=all'];
  const limits = ['-DPAGES_MAX=256', '-DFILES_MAX=50'];
  await execa('cc', [...flags, ...limits, '-o', join(folder, 'sanitized'), ...files], { cwd: sources });
  const script = `#!/bin/sh\nexec ${unprivileged} ${folder}/sanitized "$@"\n`;
  writeFileSync(join(folder, 'tracer'), script, { mode: 0o755 });
  return [join(folder, 'tracer'), () => rmSync(folder, { recursive: true })];
}

export interface Program {
  readonly pid: number;
  /** Resolves to the signal that killed it, or to its exit code. */
  readonly ended: Promise<string | number | undefined>;
  /** Resolves to undefined at the end of the output. */
  nextLine(): Promise<string | undefined>;
  /** Resolves to the remaining lines, when the output ends. */
  lines(): Promise<string[]>;
}

/** A data folder that does not exist yet, and its tracer. Both end with the test. */
export class TracedFolder {
  readonly root: string;
  /** The test fails unless this is empty at its end. It includes the reports of the sanitizers. */
  readonly crashes: string[] = [];
  readonly tracer: DiskTracer;

  constructor(program: string, parent?: string) {
    this.root = publicFolder(parent);
    this.tracer = new DiskTracer(program, join(this.root, 'data'), (reason) => this.crashes.push(reason));
    onTestFinished(async () => {
      await this.tracer.close();
      rmSync(this.root, { recursive: true });
      expect(this.crashes).toEqual([]);
    });
  }

  async start(code: string, { isTraced = true } = {}): Promise<Program> {
    await responseOf(this.tracer.status());
    const [file = '', ...args] = isTraced ? [...this.tracer.wrapper, '/usr/bin/env', 'env'] : ['env'];
    const child = execa(file, [...args, 'python3', '-Suc', prelude + code], {
      cwd: this.root,
      env: { PATH: '/usr/local/bin:/usr/bin:/bin' },
      reject: false,
      buffer: false,
      stderr: 'inherit',
    });
    const output = createInterface(child.stdout)[Symbol.asyncIterator]();
    return {
      pid: child.pid ?? Number.NaN,
      ended: child.then(({ signal, exitCode }) => signal ?? exitCode),
      nextLine: async () => (await output.next()).value,
      async lines() {
        const lines: string[] = [];
        for await (const line of output) lines.push(line);
        return lines;
      },
    };
  }

  /** Resolves to the output of a program that must succeed. */
  async run(code: string, options = { isTraced: true }): Promise<string[]> {
    const program = await this.start(code, options);
    const lines = await program.lines();
    expect(await program.ended).toBe(0);
    return lines;
  }

  cutPower(loss: PowerLoss = {}): Promise<TracerResponse> {
    return responseOf(this.tracer.cutPower(loss));
  }

  read(name: string): string {
    return readFileSync(join(this.root, 'data', name), 'latin1');
  }
}

export async function responseOf(request: Promise<Result<TracerResponse, string>>): Promise<TracerResponse> {
  const reply = await request;
  if (!reply.ok) throw new Error(reply.error);
  return reply.value;
}

function publicFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, 'clusterctl-disk-'));
  chmodSync(folder, 0o777);
  return folder;
}
