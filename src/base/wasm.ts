/** Loads the few loops that are written in WebAssembly. Each has a slower twin in TypeScript, for processes that cannot have them. */

/** What is needed here of the standard namespace, which the types of Node leave out. */
declare namespace WebAssembly {
  class Memory {
    constructor(size: { readonly initial: number; readonly maximum: number });
    readonly buffer: ArrayBuffer;
  }
  class Module {
    constructor(code: Uint8Array);
  }
  class Instance {
    constructor(module: Module, imports: { readonly env: { readonly memory: Memory } });
    readonly exports: unknown;
  }
}

export interface Wasm<Exports> {
  readonly memory: Buffer;
  readonly exports: Exports;
}

const pageBytes = 64 * 1024;

/**
 * Gives a module at least so much memory. `Exports` must be what its source says. Returns null under `--jitless`, and if the system does not
 * grant the addresses: V8 reserves several gigabytes of them for any memory, which `ulimit -v` may forbid.
 */
export function loadWasm<Exports>(base64: string, memoryBytes: number): Wasm<Exports> | null {
  if (typeof WebAssembly === 'undefined') return null;
  const pages = Math.ceil(memoryBytes / pageBytes);
  try {
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
    const module = new WebAssembly.Module(Buffer.from(base64, 'base64'));
    const { exports } = new WebAssembly.Instance(module, { env: { memory } });
    return { memory: Buffer.from(memory.buffer), exports: exports as Exports };
  } catch (error) {
    // A processor without SSE4.1, such as QEMU's default, makes V8 refuse to compile vector instructions.
    if (error instanceof RangeError || (error instanceof Error && error.name === 'CompileError')) return null;
    throw error;
  }
}
