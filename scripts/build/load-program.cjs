// The build copies this file to dist. It loads the bundled programs with the V8 code cache from an earlier
// start, which is three times as fast as compiling them. The cache of each file is `FILE.cache` in the same
// folder. If the cache is missing, or belongs to another version of Node.js or to other flags, the file is
// compiled.

// V8 refuses compiled code unless all its flags are the same as when the code was made. That includes the
// code of Node.js' own modules, which is made without flags. The heap is already sized at this point, so
// --max-semi-space-size can be reset to its default before any of those modules is loaded.
const findExecFlag = (name) => process.execArgv.find((flag) => flag.startsWith(`--${name}=`));
const setFlag = (flag) => require('node:v8').setFlagsFromString(flag);
if (findExecFlag('max-semi-space-size') !== undefined) setFlag('--max-semi-space-size=0');
// V8 has also decided whether to create its memory reducer.
if (process.execArgv.includes('--no-memory-reducer')) setFlag('--memory-reducer');

/**
 * Flags that V8 reads while it runs. They are set only after startup, when Node.js' own modules have been
 * loaded.
 */
const lateFlags = [];
const lateFlagsAfterMs = 2_000;

function setAfterStart(flag, defaultFlag) {
  setTimeout(() => {
    lateFlags.push({ flag, defaultFlag });
    setFlag(flag);
  }, lateFlagsAfterMs).unref();
}

const growthFlag = findExecFlag('heap-growing-percent');
const defaultGrowthFlag = '--heap-growing-percent=0';
if (growthFlag !== undefined) {
  setFlag(defaultGrowthFlag);
  setAfterStart(growthFlag, defaultGrowthFlag);
}

// In a cluster that runs for minutes, optimizing a function rarely pays off, so V8 waits 30 times as long.
// Only the V8 of Node.js 20 has this flag.
if (process.env.KUBELAB_SHORT_LIVED !== undefined && process.versions.node.startsWith('20.'))
  setAfterStart('--interrupt-budget=2000000', '--interrupt-budget=67584');

/**
 * Limits function inlining, for programs whose requests pass through hundreds of functions. By default, V8's
 * optimizing compiler inlines each function into several callers, and takes a fifth of the CPU time of the
 * first 10,000 writes. These limits halve that. Without any inlining, the compiled code would be slower.
 */
exports.limitInlining = () =>
  setAfterStart(
    '--max-inlined-bytecode-size=120 --max-inlined-bytecode-size-cumulative=250 --no-turbo-loop-peeling',
    '--max-inlined-bytecode-size=460 --max-inlined-bytecode-size-cumulative=920 --turbo-loop-peeling',
  );

/** Runs `work` with V8's default flags, which reading or writing a code cache requires. */
function withDefaultFlags(work) {
  for (const { defaultFlag } of lateFlags) setFlag(defaultFlag);
  try {
    return work();
  } finally {
    for (const { flag } of lateFlags) setFlag(flag);
  }
}

const {
  accessSync,
  closeSync,
  constants: modes,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join, sep } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script, constants } = require('node:vm');
const { crc32 } = require('node:zlib');

/**
 * The cache is saved after this time, because it should include the functions that a start needs. Garbage
 * collections in an idle process (idle-gc.adapter.ts) remove them. A process that exits earlier, as
 * with `--help`, saves a provisional cache. The next long-running process replaces that cache.
 */
const saveCacheAfterMs = 10_000;

/**
 * V8 checks only the length of compiled code. Damaged code, for example after a power failure, or code for
 * another CPU architecture would crash each process that loads it.
 */
const checksumOf = (code) => crc32(code, crc32(`${process.version} ${process.arch}`));
/** The code is followed by its checksum, and by a byte that is 1 if it is provisional. */
const trailerBytes = 5;

function readCodeCache(path) {
  try {
    const contents = readFileSync(path);
    const codeEnd = contents.length - trailerBytes;
    const code = contents.subarray(0, codeEnd);
    return contents.readUInt32LE(codeEnd) === checksumOf(code)
      ? { code, provisional: contents.at(-1) === 1 }
      : undefined;
  } catch {
    return undefined; // The cache file is missing, empty, or owned by another user.
  }
}

/** Several processes may write the same file, so it is replaced as a whole. */
function saveCodeCache(script, path, { provisional }) {
  const tempPath = `${path}.${process.pid}`;
  try {
    accessSync(dirname(path), modes.W_OK);
    const code = withDefaultFlags(() => script.createCachedData());
    const trailer = Buffer.alloc(trailerBytes, provisional ? 1 : 0);
    trailer.writeUInt32LE(checksumOf(code));
    writeFileSync(tempPath, Buffer.concat([code, trailer]), { mode: 0o644 });
    renameSync(tempPath, path);
  } catch {
    // The folder cannot be written, for example in a container. Later starts compile again.
    rmSync(tempPath, { force: true });
  }
}

/** Functions that save the code cache of files that have none yet. */
const exitCallbacks = new Set();
process.once('exit', () => {
  for (const saveCache of exitCallbacks) saveCache();
});

/** `text` is the content of the file at `path`. */
function compileWithCache(path, text) {
  const cachePath = `${path}.cache`;
  const codeCache = readCodeCache(cachePath);
  const source = `(function (exports, require, module, __filename, __dirname) { ${text}\n})`;
  const options = {
    filename: pathToFileURL(path).href,
    cachedData: codeCache?.code,
    importModuleDynamically: constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  };
  const script = withDefaultFlags(() => new Script(source, options));
  const isMissing = codeCache === undefined || script.cachedDataRejected === true;
  const saveProvisional = () => saveCodeCache(script, cachePath, { provisional: true });
  if (isMissing) exitCallbacks.add(saveProvisional);
  if (isMissing || codeCache.provisional)
    setTimeout(() => {
      exitCallbacks.delete(saveProvisional);
      saveCodeCache(script, cachePath, { provisional: false });
    }, saveCacheAfterMs).unref();
  return script;
}

/**
 * The files of this program, by path: a `module` once it is loaded, and until then a `descriptor`. A new
 * build deletes the files of a program that still runs, so all are opened at its start, if the limit of open
 * files allows it.
 */
const programParts = new Map();
/** A program keeps at least this many descriptors for its own work. */
const spareDescriptorsMin = 512;

function canKeepOpen(fileCount) {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return limit === undefined || fileCount + spareDescriptorsMin <= Number(limit);
  } catch {
    return true; // Only Linux has this file.
  }
}

function loadPart(module, path, pathOrDescriptor) {
  programParts.set(path, { module });
  const text = readFileSync(pathOrDescriptor, 'latin1'); // The build escapes all other characters.
  const moduleWrapper = compileWithCache(path, text).runInThisContext();
  const defaultRequire = createRequire(path);
  const requirePart = (name) => {
    const partPath = join(dirname(path), name);
    const part = name.startsWith('./') ? programParts.get(partPath) : undefined;
    if (part === undefined) return defaultRequire(name);
    if (part.module === undefined) loadPart({ exports: {} }, partPath, part.descriptor ?? partPath);
    return programParts.get(partPath).module.exports;
  };
  if (pathOrDescriptor !== path) closeSync(pathOrDescriptor);
  moduleWrapper.call(
    module.exports,
    module.exports,
    Object.assign(requirePart, defaultRequire),
    module,
    path,
    dirname(path),
  );
}

const defaultLoader = require.extensions['.js'];

require.extensions['.cjs'] = (module, path) => {
  // Files outside dist use the default loader: they may contain non-Latin-1 text, and no cache should be
  // written into their folders.
  if (!path.startsWith(__dirname + sep)) return defaultLoader(module, path);
  const siblingPaths = readdirSync(dirname(path))
    .map((name) => join(dirname(path), name))
    .filter((siblingPath) => siblingPath.endsWith('.cjs') && siblingPath !== path);
  const keepsOpen = canKeepOpen(siblingPaths.length);
  for (const siblingPath of siblingPaths)
    programParts.set(siblingPath, { descriptor: keepsOpen ? openSync(siblingPath, 'r') : undefined });
  loadPart(module, path, path);
};
