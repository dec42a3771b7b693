// Makes `process.platform` say darwin to clusterctl and to its tests. kernel.c has every Node run this first.
const own = `--require "${__filename}"`;
const options = process.env.NODE_OPTIONS;
if (options === own) delete process.env.NODE_OPTIONS;
else if (options?.startsWith(own)) process.env.NODE_OPTIONS = options.slice(own.length + 1);

/** Node and the packages must load their code for Linux. The code cache must be that of the build, as it would be on a Mac. */
function platform() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, frames) => frames, stackTraceLimit: 2 });
  const [, caller] = new Error().stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const file = caller?.getFileName() ?? '';
  return /^node:|\/node_modules\/(?!clusterctl\/)/.test(file) || caller?.getFunctionName() === 'nodeIdentity'
    ? 'linux'
    : 'darwin';
}
Object.defineProperty(process, 'platform', { get: platform });
