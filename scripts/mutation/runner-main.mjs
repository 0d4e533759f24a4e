// The child process of mutation testing. It loads test files without running them, then runs single tests on
// request (runner.mjs). Each response lists the mutants whose expressions were reached.
import { register } from 'node:module';
import t from 'tap';

const runSubtest = t.test.bind(t);
const tests = [];
const reachedMutants = new Set();
let activeMutant;

globalThis.isMutant = (id) => {
  reachedMutants.add(id);
  return id === activeMutant;
};

async function loadSuite({ modules, testUrls }) {
  register('./hooks.mjs', import.meta.url, { data: modules });
  t.test = (name, ...rest) => tests.push({ name, body: rest.at(-1) });
  for (const url of testUrls) await import(url);
  return { outcome: 'passed', names: tests.map(({ name }) => name) };
}

async function runTest({ name, body }) {
  const testRun = runSubtest(name, { timeout: 0, diagnostic: false, silent: true }, body);
  await testRun;
  return { outcome: testRun.subtest.passing() ? 'passed' : 'failed' };
}

// A test that waits for something that can no longer happen empties the event loop, and so fails at once.
for (const event of ['beforeExit', 'uncaughtException', 'unhandledRejection', 'disconnect'])
  process.prependListener(event, () => process.kill(-process.pid, 'SIGKILL'));

process.on('message', async ({ suite, test, mutant }) => {
  process.channel.unref();
  reachedMutants.clear();
  activeMutant = mutant;
  const result = suite === undefined ? await runTest(tests[test]) : await loadSuite(suite);
  process.channel.ref();
  process.send({ reached: [...reachedMutants], ...result });
});
