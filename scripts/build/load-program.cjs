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
const { dirname, sep } = require('node:path');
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
const checksumSeed = crc32(`${process.version} ${process.arch}`);
const checksumOf = (code) => crc32(code, checksumSeed);
/** The code is followed by its notes as JSON, their length, and the checksum of all that. */
const trailerBytes = 6;

/**
 * A cache has only the functions that have run, and each command of the CLI runs others. So the cache notes
 * the commands that have added theirs. Components have only flags.
 */
const command = process.argv.slice(2).find((argument) => /^[a-z]{1,16}$/.test(argument));
const commandsMax = 100;

function readCodeCache(path) {
  try {
    const contents = readFileSync(path);
    if (contents.readUInt32LE(contents.length - 4) !== checksumOf(contents.subarray(0, -4))) return undefined;
    const notesEnd = contents.length - trailerBytes;
    const codeEnd = notesEnd - contents.readUInt16LE(notesEnd);
    return {
      code: contents.subarray(0, codeEnd),
      ...JSON.parse(contents.toString('latin1', codeEnd, notesEnd)),
    };
  } catch {
    return undefined; // The cache file is missing, empty, or owned by another user.
  }
}

/** Several processes may write the same file, so it is replaced as a whole. */
function saveCodeCache(script, path, notes) {
  const tempPath = `${path}.${process.pid}`;
  try {
    accessSync(dirname(path), modes.W_OK);
    const code = withDefaultFlags(() => script.createCachedData());
    const text = Buffer.from(JSON.stringify(notes));
    const contents = Buffer.concat([code, text, Buffer.alloc(trailerBytes)]);
    contents.writeUInt16LE(text.length, contents.length - trailerBytes);
    contents.writeUInt32LE(checksumOf(contents.subarray(0, -4)), contents.length - 4);
    writeFileSync(tempPath, contents, { mode: 0o644 });
    renameSync(tempPath, path);
  } catch {
    // The folder cannot be written, for example in a container. Later starts compile again.
    rmSync(tempPath, { force: true });
  }
}

/** Functions that save the code cache of files that have none yet, or none for this command. */
const exitCallbacks = new Set();
process.once('exit', (exitCode) => {
  for (const saveCache of exitCallbacks) saveCache(exitCode);
});

const distUrl = pathToFileURL(__dirname).href;

/** `text` is the content of the file at `path`. */
function compileWithCache(path, text) {
  const cachePath = `${path}.cache`;
  const codeCache = readCodeCache(cachePath);
  const source = `(function (exports, require, module, __filename, __dirname) { ${text}\n})`;
  const options = {
    filename: distUrl + path.slice(__dirname.length).replaceAll(sep, '/'),
    cachedData: codeCache?.code,
    importModuleDynamically: constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  };
  const script = withDefaultFlags(() => new Script(source, options));
  const isMissing = codeCache === undefined || script.cachedDataRejected === true;
  const { provisional, commands } = isMissing ? { provisional: true, commands: [] } : codeCache;
  const saveAtExit = (exitCode) => {
    const isNewCommand = exitCode === 0 && command !== undefined && !commands.includes(command);
    if (isNewCommand && commands.length < commandsMax)
      saveCodeCache(script, cachePath, { provisional, commands: [...commands, command] });
    else if (isMissing) saveCodeCache(script, cachePath, { provisional, commands });
  };
  exitCallbacks.add(saveAtExit);
  // A running program's garbage collections remove functions, so it must not save later.
  setTimeout(() => {
    exitCallbacks.delete(saveAtExit);
    if (provisional) saveCodeCache(script, cachePath, { provisional: false, commands: [] });
  }, saveCacheAfterMs).unref();
  return script;
}

/**
 * The files of this program, by path: a `module` once it is loaded, and until then a `descriptor`. A new
 * build deletes the files of a program that still runs, so all are opened soon after its start, if the limit of
 * open files allows it.
 */
const programParts = new Map();
/** Most commands have exited by then. */
const openPartsAfterMs = 1_000;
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

function openParts(folder) {
  try {
    const paths = readdirSync(folder)
      .filter((name) => name.endsWith('.cjs'))
      .map((name) => folder + sep + name)
      .filter((path) => !programParts.has(path));
    if (canKeepOpen(paths.length))
      for (const path of paths) programParts.set(path, { descriptor: openSync(path, 'r') });
  } catch (error) {
    // A build has just begun. If the program needs a deleted file, that error names it.
    if (error.code !== 'ENOENT') throw error;
  }
}

/** All parts of a program are in one folder, so they share their `require`. */
function createPartRequire(mainPath) {
  const defaultRequire = createRequire(mainPath);
  const folder = dirname(mainPath);
  const requirePart = (name) => {
    if (!name.startsWith('./')) return defaultRequire(name);
    const path = folder + sep + name.slice(2);
    if (programParts.get(path)?.module === undefined) loadPart({ exports: {} }, path, requirePart);
    return programParts.get(path).module.exports;
  };
  return Object.assign(requirePart, defaultRequire);
}

function loadPart(module, path, requirePart) {
  const descriptor = programParts.get(path)?.descriptor;
  const text = readFileSync(descriptor ?? path, 'latin1'); // The build escapes all other characters.
  if (descriptor !== undefined) closeSync(descriptor);
  programParts.set(path, { module });
  const moduleWrapper = compileWithCache(path, text).runInThisContext();
  moduleWrapper.call(module.exports, module.exports, requirePart, module, path, dirname(path));
}

const defaultLoader = require.extensions['.js'];

require.extensions['.cjs'] = (module, path) => {
  // Files outside dist use the default loader: they may contain non-Latin-1 text, and no cache should be
  // written into their folders.
  if (!path.startsWith(__dirname + sep)) return defaultLoader(module, path);
  setTimeout(() => openParts(dirname(path)), openPartsAfterMs).unref();
  loadPart(module, path, createPartRequire(path));
};
