import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { isBriefRun } from '../src/brief.js';
import { root, unreplicatedConfig, writeConfigFlags } from '../src/cluster.js';
import { runNpm } from '../src/npm.js';
import { packKubelab } from '../src/package.js';
import { untilSubnetIsFree } from '../src/port-locks.js';
import { mustRun } from '../src/run.js';

/**
 * Tests the kubelab npm package by installing it as a user would, in an empty folder outside of the checkout.
 */
const folder = mkdtempSync(join(tmpdir(), 'kubelab-package-'));
const waitOptions = { timeoutMs: 300_000 };
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

const consumerSource = `import { type Cluster, ClusterOptionError, type StartOptions, startCluster } from 'kubelab';

const options: StartOptions = { nodes: 1, name: 'typed' };
const cluster: Cluster = await startCluster(options);
console.log(cluster.kubeconfig.object.currentContext, new ClusterOptionError('x').name);
await cluster.stop();
`;

async function installInNewProject(t: Test, name: string, packageSpec: string): Promise<string> {
  const project = join(folder, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }\n');
  await runNpm(project, 'install', '--no-audit', '--no-fund', '--allow-git=root', packageSpec);
  const packages = readdirSync(join(project, 'node_modules')).filter((entry) => !entry.startsWith('.'));
  t.strictSame(packages, ['kubelab'], 'the package has no dependencies');
  return project;
}

async function checkInstallation(t: Test, project: string): Promise<void> {
  // TypeScript is not part of the package. Users install it themselves.
  symlinkSync(join(root, 'node_modules/typescript'), join(project, 'node_modules/typescript'));
  writeFileSync(join(project, 'test.ts'), consumerSource);
  const compilerFlags = ['--strict', '--module', 'nodenext', '--target', 'es2022', '--types', ''];
  const compiler = join(project, 'node_modules/typescript/bin/tsc');
  await mustRun(process.execPath, [compiler, ...compilerFlags, 'test.ts'], { cwd: project });
  const output = await mustRun(process.execPath, ['test.js'], { cwd: project });
  t.match(output, /^\S*typed\S* ClusterOptionError\n$/);
  const { version }: { version: string } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  t.equal(await mustRun('npx', ['--no', '--', 'kubelab', '--version'], { cwd: project }), `${version}\n`);
}

t.test('the `npm pack` tarball contains the command, the library and its types', async (t) => {
  const tarballPath = join(folder, 'kubelab.tgz');
  await packKubelab(tarballPath);
  const project = await installInNewProject(t, 'from-file', tarballPath);
  await checkInstallation(t, project);

  const kubelab = (...args: string[]) =>
    mustRun('npx', ['--no', '--', 'kubelab', ...args], { cwd: project, ...waitOptions });
  t.match(await kubelab('test', '--simulated-nodes', '1', '--', 'printenv', 'KUBECONFIG'), /kubeconfig\n$/);
  t.teardown(() => kubelab('down', '--wipe'));
  const configArgs = writeConfigFlags(project, unreplicatedConfig);
  await untilSubnetIsFree(30_443);
  t.match(
    await kubelab('up', '--detach', '--port', '30443', '--runtime', 'process', ...configArgs),
    /kubelab is ready at https:\/\/127\.0\.0\.1:30443/,
  );
  const example = join('node_modules/kubelab/examples/web.yaml');
  t.match(await kubelab('trace', 'apply', '-f', example), /web/);
  t.match(await kubelab('kubectl', 'get', 'pods'), /web +1\/1 +Running/);
  t.match(
    await kubelab('pause', 'scheduler-0'),
    /scheduler-0 paused/,
    'the package includes the helper programs that components start',
  );
  t.match(await kubelab('resume', 'scheduler-0'), /scheduler-0 resumed/);
});

// This test compiles the project once more, which takes minutes.
if (!isBriefRun)
  t.test('installing from the git URL provides the same files', async (t) => {
    const clone = join(folder, 'repository');
    await mustRun('git', ['clone', '--quiet', root, clone], waitOptions);
    const project = await installInNewProject(t, 'from-git', `git+file://${clone}`);
    await checkInstallation(t, project);
  });
