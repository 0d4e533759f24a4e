// `npm run e2e -- SUITE`: the tests that need more than Node.js and kubectl (testing/e2e/README.md).
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';
import { runTests, testEnvironment } from './test-runner/run-tests.mjs';

const usage = `usage: npm run e2e -- containers           the cluster in docker compose; needs a Docker engine
       npm run e2e -- failover [NAME...]   examples/failover, KUBELAB_REPEAT times; the databases need root and umoci
       npm run e2e -- swarm                the Swarm stack on three engines of its own; needs root and a Docker engine
       npm run e2e -- systems [NAME...]    on other Linux systems (testing/e2e/systems/table.ts); needs root and debootstrap
       npm run e2e -- incidents [ROW...]   incident reports compared with clients (testing/e2e/incidents/fault-matrix.ts); needs a Docker engine
       npm run e2e -- vm [NAME...]         in a VM with cgroup v2, systemd and AppArmor; needs root, debootstrap and Docker
       npm run e2e -- arm64                on an emulated ARM64 machine; needs root, QEMU and mmdebstrap

The cluster as processes is part of npm test.`;

const [suite, ...selectedCases] = process.argv.slice(2);
/** Each function prepares one suite and returns its extra environment variables. */
const suiteSetups = {
  containers: prepareContainers,
  failover: () => ({ KUBELAB_SCENARIOS: selectedCases.join(' ') }),
  swarm: prepareSwarm,
  systems: prepareSystems,
  arm64: prepareSystems,
  incidents: () => ({ ...prepareImage(), KUBELAB_ROWS: selectedCases.join(' ') }),
  vm: () => ({ ...prepareSwarm(), KUBELAB_SCENARIOS: selectedCases.join(' ') }),
};
if (!Object.hasOwn(suiteSetups, suite)) fail(usage, 2);
prepare();
const testFile = `testing/e2e/dist/${suite}/${suite}.test.js`;
// The fault matrix is a long series of injected faults, so it needs a longer timeout.
const runsFaultMatrix =
  suite === 'incidents' || (suite === 'containers' && process.env.KUBELAB_BRIEF !== '1');
const timeoutSeconds = { failover: 8700, vm: 5100, arm64: 5100 }[suite] ?? (runsFaultMatrix ? 7200 : 2400);
const repetitions = Number(process.env.KUBELAB_REPEAT ?? 1);
if (!Number.isInteger(repetitions) || repetitions < 1)
  fail('KUBELAB_REPEAT must be a positive whole number', 2);
const env = { ...testEnvironment(), ...suiteSetups[suite]() };
if (suite === 'swarm') {
  // Bypasses runTests, whose SIGKILL would keep isolate.sh from cleaning up.
  runOrExit('bash', ['testing/e2e/swarm/isolate.sh', process.execPath, '--enable-source-maps', testFile], {
    ...env,
    TAP_TIMEOUT: String(timeoutSeconds),
  });
  process.exit(0);
}
const failedFiles = await runTests([testFile], { jobs: 1, limitSeconds: timeoutSeconds * repetitions, env });
process.exit(failedFiles.length === 0 ? 0 : 1);

/**
 * Checks that Docker is running. Unless BASE_IMAGE is set, builds the base image locally, so that the tests
 * need no registry.
 */
function prepareContainers() {
  if (spawnSync('docker', ['info'], { stdio: 'ignore' }).status !== 0)
    fail(
      'no Docker engine answers: start one (on Debian: apt-get install docker.io docker-compose; dockerd &) and try again',
    );
  if (process.env.BASE_IMAGE !== undefined) return {};
  const image = `kubelab/base:${baseTag()}`;
  const imageExists = spawnSync('docker', ['image', 'inspect', image], { stdio: 'ignore' }).status === 0;
  if (!imageExists) runOrExit('sh', [join(root, 'scripts/build-base.sh'), image]);
  return { BASE_IMAGE: image };
}

function prepareSwarm() {
  if (process.getuid?.() !== 0) fail('only root can start Docker engines: run this with sudo');
  return prepareImage();
}

function prepareImage() {
  if (process.env.KUBELAB_IMAGE !== undefined) return {};
  const { BASE_IMAGE = process.env.BASE_IMAGE } = prepareContainers();
  const image = 'kubelab/e2e-swarm';
  runOrExit('docker', ['build', '--build-arg', `BASE_IMAGE=${BASE_IMAGE}`, '--tag', image, '.']);
  return { KUBELAB_IMAGE: image };
}

function prepareSystems() {
  if (process.getuid?.() !== 0) fail('only root can make other systems and enter them: run this with sudo');
  return { KUBELAB_SYSTEMS: selectedCases.join(' ') };
}

function fail(message, code = 1) {
  console.error(message);
  process.exit(code);
}

/** The tag of the base image, which changes with the lock file, its recipe and the version of Node.js. */
function baseTag() {
  const hash = createHash('sha256').update(process.version);
  for (const path of [
    'package-lock.json',
    'scripts/build-base.sh',
    'scripts/copy-node.sh',
    'scripts/prepare.mjs',
  ])
    hash.update(readFileSync(join(root, path)));
  return hash.digest('hex').slice(0, 12);
}

function runOrExit(command, args, env = process.env) {
  const result = spawnSync(command, args, { cwd: root, env, stdio: 'inherit' });
  if (result.status !== 0) process.exit(result.status ?? 1);
}
