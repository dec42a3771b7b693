// Makes `process.platform` say darwin to clusterctl and to its tests. kernel.c has every Node run this first.
const own = `--require "${__filename}"`;
const options = process.env.NODE_OPTIONS;
if (options === own) delete process.env.NODE_OPTIONS;
else if (options?.startsWith(own)) process.env.NODE_OPTIONS = options.slice(own.length + 1);

/** Node and the packages must load their code for Linux. */
function platform() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, frames) => frames, stackTraceLimit: 2 });
  const [, caller] = new Error().stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return /^node:|\/node_modules\/(?!clusterctl\/)/.test(caller?.getFileName() ?? '') ? 'linux' : 'darwin';
}
Object.defineProperty(process, 'platform', { get: platform, configurable: true });

// The launcher asks which Node it runs on. The answer must be that of the build, whose compiled code a Mac would use too.
const { stringify } = JSON;
JSON.stringify = (value, ...rest) => {
  const isIdentity = Array.isArray(value) && value[0] === process.versions;
  return stringify(isIdentity ? value.map((part) => (part === 'darwin' ? 'linux' : part)) : value, ...rest);
};
