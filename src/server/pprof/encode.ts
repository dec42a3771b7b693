/** Turns V8's profiles into pprof's format (github.com/google/pprof, proto/profile.proto). Pure. */
import type { HeapProfiler, Profiler, Runtime } from 'node:inspector';
import { int53, message, nested, packed, repeated, single, string } from '../../etcd/proto/table.ts';

/** Names, units and files are indexes into `strings`. */
export const pprofProfile = message('Profile', {
  sampleTypes: repeated(
    1,
    'sample_type',
    nested(message('ValueType', { type: single(1, 'type', int53), unit: single(2, 'unit', int53) })),
  ),
  samples: repeated(
    2,
    'sample',
    nested(message('Sample', { locations: packed(1, 'location_id', int53), values: packed(2, 'value', int53) })),
  ),
  locations: repeated(
    4,
    'location',
    nested(
      message('Location', {
        id: single(1, 'id', int53),
        lines: repeated(
          4,
          'line',
          nested(message('Line', { functionId: single(1, 'function_id', int53), line: single(2, 'line', int53) })),
        ),
      }),
    ),
  ),
  functions: repeated(
    5,
    'function',
    nested(
      message('Function', {
        id: single(1, 'id', int53),
        name: single(2, 'name', int53),
        file: single(4, 'filename', int53),
      }),
    ),
  ),
  strings: repeated(6, 'string_table', string),
});

/** A function as it was called by its parents, with what it has used itself. */
interface CallTree {
  readonly frame: Runtime.CallFrame;
  readonly value: number;
  readonly children: readonly CallTree[];
}

export function cpuProfile({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): Buffer {
  const nanoseconds = new Map<number, number>();
  for (const [i, id] of samples.entries())
    nanoseconds.set(id, (nanoseconds.get(id) ?? 0) + 1_000 * Math.max(0, timeDeltas[i] ?? 0));
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const treesOf = (ids: readonly number[] = []): readonly CallTree[] =>
    ids.flatMap((id) => {
      const node = byId.get(id);
      if (node === undefined || node.callFrame.functionName === '(idle)') return [];
      return [{ frame: node.callFrame, value: nanoseconds.get(id) ?? 0, children: treesOf(node.children) }];
    });
  return encode('cpu', 'nanoseconds', treesOf(nodes[0]?.children));
}

export function heapProfile(root: HeapProfiler.SamplingHeapProfileNode): Buffer {
  const treeOf = (node: typeof root): CallTree => ({
    frame: node.callFrame,
    value: node.selfSize,
    children: node.children.map(treeOf),
  });
  return encode('inuse_space', 'bytes', root.children.map(treeOf));
}

function encode(type: string, unit: string, trees: readonly CallTree[]): Buffer {
  const strings = new Map<string, number>([['', 0]]);
  const indexOf = (text: string): number => strings.get(text) ?? strings.set(text, strings.size).size - 1;
  const frames: Runtime.CallFrame[] = [];
  const samples: { locations: readonly number[]; values: readonly number[] }[] = [];
  const visit = ({ frame, value, children }: CallTree, callers: readonly number[]): void => {
    const locations = [frames.push(frame), ...callers];
    if (value > 0) samples.push({ locations, values: [value] });
    for (const child of children) visit(child, locations);
  };
  for (const tree of trees) visit(tree, []);
  return pprofProfile.encode({
    sampleTypes: [{ type: indexOf(type), unit: indexOf(unit) }],
    samples,
    locations: frames.map(({ lineNumber }, i) => ({ id: i + 1, lines: [{ functionId: i + 1, line: lineNumber + 1 }] })),
    functions: frames.map(({ functionName, url }, i) => ({
      id: i + 1,
      name: indexOf(functionName || '(anonymous)'),
      file: indexOf(url),
    })),
    strings: [...strings.keys()],
  });
}
