// Every npm script starts here, so that a fresh clone needs no other step. Each function installs and builds
// only what is missing or outdated (build/README.md), and exits the process with a message on failure.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Installs all packages, checks the types and compiles the tests. */
export function compile() {
  install();
  const hash = hashFileStats(listSourceFiles().filter((path) => /\.(c?ts|tsx|json)$/.test(path)));
  runIfStale('node_modules/.kubelab-compiled', hash, () => {
    printStatus('compiling ...');
    run(
      process.execPath,
      [join(root, 'node_modules/typescript/bin/tsc'), '-b'],
      'the sources do not compile',
    );
  });
}

const builtStamp = 'node_modules/.kubelab-built';
const clusterOutputs = ['dist/kubelab.cjs', 'dist/kubelab.mjs', 'services/dashboard/dist/site/index.html'];
/** Some file systems round their times to 2 s. */
const fileTimeStepMs = 2_000;

/** Builds the programs and the dashboard, without development packages or a type check. */
export function prepareCluster() {
  install({ development: false });
  if (confirmClusterBuild()) return;
  const stampPath = join(root, builtStamp);
  const hash = hashFileStats(listSourceFiles());
  // If the build fails halfway, the previous output is no longer valid either.
  rmSync(stampPath, { force: true });
  runDurably(builtStamp, () => {
    printStatus('building ...');
    // The in-browser cluster's worker bundle is outdated too. prepare() or `kubelab site` builds it again.
    rmSync(join(root, 'tab/dist/worker'), { recursive: true, force: true });
    runBuild('cluster');
  });
  // A source may have changed during the build, so the stamp gets its date only from a new comparison.
  const newPath = `${stampPath}.${process.pid}`;
  writeFileSync(newPath, hash);
  utimesSync(newPath, 0, 0);
  renameSync(newPath, stampPath);
  confirmClusterBuild();
}

/**
 * Reports whether the programs are built from the current sources. If so, dates the stamp to just before this
 * comparison. `./kubelab` trusts the build while no source has changed after that date.
 */
export function confirmClusterBuild() {
  const date = new Date(Date.now() - fileTimeStepMs);
  const stampPath = join(root, builtStamp);
  if (![builtStamp, ...clusterOutputs].every((path) => existsSync(join(root, path)))) return false;
  if (readFileSync(stampPath, 'utf8') !== hashFileStats(listSourceFiles())) return false;
  try {
    utimesSync(stampPath, date, date);
  } catch (error) {
    // In another user's checkout, the next command compares again.
    if (!['EPERM', 'EACCES', 'EROFS'].includes(error.code)) throw error;
  }
  return true;
}

/** Builds everything. */
export function prepare() {
  compile();
  prepareCluster();
  if (!existsSync(join(root, 'dist/types'))) runDurably('types', () => runBuild('types'));
  if (!existsSync(join(root, 'tab/dist/worker/texts.json'))) runDurably('tab', () => runBuild('tab'));
}

function runBuild(name) {
  run(process.execPath, [join(root, `scripts/build/${name}.mjs`)], 'the build failed');
}

const installedStamp = 'node_modules/.kubelab-installed';
const productWorkspaces = [
  'scripts/build',
  'packages',
  'services',
  'kubectl',
  'library',
  'supervisor',
  'failover',
  'cli',
  'tab',
];

/**
 * Installs packages, unless node_modules was made from this package-lock.json for this platform. Development
 * packages stay once they are installed.
 */
export function install({ development = true } = {}) {
  requireNode();
  discardInterruptedWork();
  const installsAll = development || existsSync(join(root, 'node_modules/typescript'));
  runIfStale(installedStamp, `${installationKey()}${installsAll ? '' : ' product'}`, () => {
    printStatus(`installing ${installsAll ? 'development ' : ''}packages ...`);
    // Not `npm ci`: it refuses a lock file that lacks optional binaries of other platforms, which some
    // registries mirror late. Lifecycle scripts are disabled, because the only script is `prepare`, which
    // would compile.
    const args = ['install', '--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
    // With NODE_ENV=production, npm omits development packages by default.
    if (installsAll) args.push('--include=dev');
    else args.push('--omit=dev', ...productWorkspaces.map((path) => `--workspace=./${path}`));
    // On Windows, `npm` is a batch file that only a shell can start.
    const npmCliPath = process.env.npm_execpath;
    const [command, ...prefixArgs] = npmCliPath?.endsWith('npm-cli.js')
      ? [process.execPath, npmCliPath]
      : ['npm'];
    run(command, [...prefixArgs, ...args], 'npm could not install the packages');
  });
}

/** Records that the packages are up to date. The `prepare` script calls this after npm has installed them. */
export function markInstalled() {
  syncFileSystem(root);
  writeFileSync(join(root, installedStamp), installationKey());
}

/**
 * npm leaves out the native packages that do not suit the version of Node.js or the platform. All supported
 * versions get the packages that kubelab needs, and these use Node-API, so they can share an installation.
 */
function installationKey() {
  const node = isNodeSupported() ? 'supported' : process.versions.node;
  return `${hashOfLock()} ${node} ${process.platform} ${process.arch}`;
}

/**
 * The hash ignores kubelab's own version, so a release does not invalidate images with installed packages.
 */
function hashOfLock() {
  const {
    version: _version,
    packages,
    ...rest
  } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
  const { version: _rootVersion, ...rootPackage } = packages[''];
  return createHash('sha256')
    .update(JSON.stringify({ ...rest, packages: { ...packages, '': rootPackage } }))
    .digest('hex');
}

/** The compiled entry point of a workspace, for example `entryPointOf('sim')`. */
export function entryPointOf(workspace) {
  return join(root, workspace === 'cli' ? 'dist/kubelab.mjs' : `${workspace}/dist/src/main.js`);
}

/** Whether Vite and Rolldown support this Node.js. `engines` in package.json states the same range. */
function isNodeSupported() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return (major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22;
}

function requireNode() {
  if (isNodeSupported()) return;
  console.error(`kubelab needs Node.js 20.19+, or 22.12 or newer; this is ${process.versions.node}.`);
  process.exit(1);
}

/** Runs `work` unless the stamp file already contains `key`, and then stores `key` in that file. */
function runIfStale(stampName, key, work) {
  const stampPath = join(root, stampName);
  if (existsSync(stampPath) && readFileSync(stampPath, 'utf8') === key) return;
  // If the work fails halfway, the previous output is no longer valid either.
  rmSync(stampPath, { force: true });
  runDurably(stampName, work);
  writeFileSync(stampPath, key);
}

/** Exists while a step's files may not have reached the disk. Contains the boot ID and the step's name. */
const unsyncedMarker = join(root, 'node_modules/.kubelab-unsynced');

function runDurably(step, work) {
  mkdirSync(dirname(unsyncedMarker), { recursive: true });
  writeFileSync(unsyncedMarker, `${readBootId()} ${step}`, { flush: true });
  work();
  syncFileSystem(root);
  rmSync(unsyncedMarker, { force: true });
}

/**
 * npm, tsc and the bundler skip outputs that look complete. If the machine went down during a step, those
 * files may be empty, so they are removed.
 */
function discardInterruptedWork() {
  if (!existsSync(unsyncedMarker)) return;
  const [bootId, step] = readFileSync(unsyncedMarker, 'utf8').split(' ');
  // An empty marker is being written, or its step never began.
  if (step === undefined || bootId === readBootId()) return;
  printStatus('the last build did not finish before a reboot; starting over');
  const { workspaces } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const outputs = ['.', ...workspaces]
    .map((pattern) => join(root, pattern))
    .flatMap((path) =>
      path.endsWith('*') ? readdirSync(dirname(path)).map((name) => join(dirname(path), name)) : [path],
    )
    .map((folder) => join(folder, 'dist'))
    .filter(existsSync);
  const stamps = ['compiled', 'built'].map((name) => join(root, `node_modules/.kubelab-${name}`));
  const packages = step === installedStamp ? [join(root, 'node_modules')] : [];
  for (const path of [...stamps, ...outputs, ...packages, unsyncedMarker])
    rmSync(path, { recursive: true, force: true });
}

function readBootId() {
  const path = '/proc/sys/kernel/random/boot_id';
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
}

/** Makes all writes to the file system of `path` durable, where the program `sync` can do that. */
export function syncFileSystem(path) {
  if (process.platform === 'linux') spawnSync('sync', ['-f', path], { stdio: 'inherit' });
}

function run(command, args, failureMessage) {
  const result = spawnSync(command, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });
  if (result.status === 0) return;
  if (result.error?.code === 'ENOENT') {
    console.error(
      `${failureMessage}: there is no program '${command}'. Install it (Debian, Ubuntu: sudo apt install ${command}), or ` +
        "if this is the build of an image: its base image is older than this checkout, and 'scripts/build-base.sh' makes a new one.",
    );
    process.exit(1);
  }
  console.error(
    `${failureMessage}: '${command} ${args.join(' ')}' exited with ${result.status ?? result.signal}.`,
  );
  process.exit(1);
}

/** All files that the compiler or a bundler reads. */
function listSourceFiles() {
  const sourcePattern =
    /\.(c?ts|tsx)$|\/(tsconfig[\w.]*|package(-lock)?)\.json$|^\/(scripts\/build|services\/dashboard\/page|docs\/course)\//;
  const paths = [];
  const visit = (folder) => {
    for (const file of readdirSync(root + folder, { withFileTypes: true })) {
      if (/^(\.|dist$|node_modules$)/.test(file.name)) continue;
      const path = `${folder}/${file.name}`;
      if (file.isDirectory()) visit(path);
      else if (sourcePattern.test(path)) paths.push(root + path);
    }
  };
  visit('');
  return paths.sort();
}

/**
 * A hash of names, sizes and modification times, which is faster than reading the contents. It stays the same
 * if the checkout is moved, or copied with its times.
 */
function hashFileStats(files) {
  const hash = createHash('sha256');
  for (const file of files) {
    const stats = statSync(file, { throwIfNoEntry: false });
    if (stats !== undefined)
      hash.update(`${file.slice(root.length)}\0${stats.size}\0${Math.round(stats.mtimeMs)}\0`);
  }
  return hash.digest('hex');
}

function printStatus(text) {
  if (!process.env.KUBELAB_QUIET) console.error(`kubelab: ${text}`);
}
