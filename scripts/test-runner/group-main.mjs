// @ts-check
// Runs test files in one process, one after the other: `node group-main.mjs LIMIT_SECONDS FILE...`. Starting
// Node.js, loading the modules and compiling them to machine code takes most of a small file's CPU
// time, and happens once for all of them. Each file is a subtest of tap's root, and gets a line
// `# end of file {...}`.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { root } from '../prepare.mjs';
import { cpuSecondsOf } from './process-tree.mjs';

/** How long to wait for a test file's handles to close before they count as leaked. */
const closeTimeoutMs = 20_000;
const connectionKinds = new Set(['PipeWrap', 'TCPSocketWrap', 'TLSWrap', 'TTYWrap']);

const [limitSeconds, ...files] = process.argv.splice(2);
// tap is imported after the arguments are removed, because it names its root test and the testdir() folders
// after them.
const { default: t } = await import('tap');
const originalPrototype = Object.getPrototypeOf(t);
const initialResources = countOpenResources();
let previousCpuSeconds = 0;
for (const file of files) {
  /** @type {import('tap').Test} */
  let test = t;
  await t.test(file, { timeout: Number(limitSeconds) * 1000 }, async (t) => {
    test = t;
    redirectRootTo(t);
    await import(pathToFileURL(join(root, file)).href);
  });
  Object.setPrototypeOf(t, originalPrototype);
  const leakedKinds = test.passing() ? await leakedResources() : [];
  if (leakedKinds.length > 0)
    process.stdout.write(`\nnot ok - the file left handles open: ${leakedKinds.join(', ')}\n`);
  const totalCpuSeconds = cpuSecondsOf(process.pid);
  const { pass: passed, fail: failed } = test.counts;
  const result = {
    ok: test.passing() && leakedKinds.length === 0,
    passed,
    failed,
    cpuSeconds: totalCpuSeconds - previousCpuSeconds,
  };
  process.stdout.write(`\n# end of file ${JSON.stringify(result)}\n`);
  previousCpuSeconds = totalCpuSeconds;
  // The timers and servers of a failed file could disturb later files, so the remaining files run in a new
  // process.
  if (!result.ok) {
    await new Promise((done) => process.stdout.write('', done));
    process.exit(1);
  }
}

/**
 * Redirects tap's root object, which test files import, to a subtest.
 * @param {import('tap').Test} test
 */
function redirectRootTo(test) {
  /** @type {ProxyHandler<object>} */
  const handler = {
    get: (_, name) => {
      const value = Reflect.get(test, name);
      return typeof value === 'function' ? value.bind(test) : value;
    },
    set: (_, name, value) => {
      Object.assign(test, { [name]: value });
      return true;
    },
  };
  Object.setPrototypeOf(t, new Proxy({}, handler));
}

/**
 * Counts the resources that keep the process alive, by kind. Connections are excluded, because Node.js also
 * lists those that nobody reads from and that do not keep the process alive. The runner detects leaked
 * connections after the last file.
 */
function countOpenResources() {
  const counts = new Map();
  for (const kind of process.getActiveResourcesInfo())
    if (!connectionKinds.has(kind)) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return counts;
}

async function leakedResources() {
  const extraResources = () =>
    [...countOpenResources()].filter(([kind, count]) => count > (initialResources.get(kind) ?? 0));
  const deadlineMs = performance.now() + closeTimeoutMs;
  while (extraResources().length > 0 && performance.now() < deadlineMs) await sleep(10);
  return extraResources().map(([kind]) => kind);
}
