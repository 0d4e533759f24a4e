import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const resolveUrl = (path: string) => new URL(path, import.meta.url).href;
const cliPath = fileURLToPath(resolveUrl('../../../dist/kubelab.mjs'));

/** Runs Node.js with the simulated limitations of macOS or Windows. */
function runOn(system: 'darwin' | 'win32', ...args: readonly string[]) {
  const env = { ...process.env, SIMULATED_SYSTEM: system };
  return spawnSync(process.execPath, ['--import', resolveUrl('./simulated-system.js'), ...args], {
    encoding: 'utf8',
    env,
  });
}

const startClusterScript = `const [library, directory] = process.argv.slice(1);
const { startCluster } = await import(library);
const manifests = [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }];
const cluster = await startCluster({ directory, manifests, simulatedNodes: 1, podRules: [{ ready: false }] });
console.log((await cluster.kubeconfigFor({ user: 'ann' })).object.currentContext);
await cluster.stop();
if (process.platform === 'win32') await startCluster({ directory, nodes: 1 }).catch((error) => console.log(error.message));`;

t.test('startCluster() with simulated nodes works on simulated macOS and Windows', async (t) => {
  const directory = t.testdir();
  for (const [system, output] of [
    ['darwin', /^ann@kubelab\n$/],
    ['win32', /^ann@kubelab\nnodes must be 0 on Windows.*WSL 2 or simulated nodes\n$/],
  ] as const) {
    const { stdout, stderr } = runOn(
      system,
      '--input-type=module',
      '-e',
      startClusterScript,
      resolveUrl('../../../dist/library.mjs'),
      directory,
    );
    t.match(stdout, output, stderr || system);
  }
  t.strictSame(readdirSync(directory), []);
});

t.test(
  'on macOS and Windows, `kubelab up` suggests an alternative immediately, and writes nothing',
  async (t) => {
    const directory = t.testdir();
    for (const [system, message] of [
      [
        'darwin',
        /^kubelab: .* has only 127\.0\.0\.1, .*docker compose up.* up --nodes 0 --hollow-nodes 2'\n$/,
      ],
      ['win32', /^kubelab: .* does not work on Windows\. Run kubelab in WSL 2 .*\n$/],
    ] as const) {
      const { status, stderr } = runOn(
        system,
        cliPath,
        '--data',
        `${directory}/data`,
        'up',
        '--until-exit-of',
        String(process.pid),
      );
      t.match(stderr, message);
      t.equal(status, 1);
    }
    t.strictSame(readdirSync(directory), []);
  },
);
