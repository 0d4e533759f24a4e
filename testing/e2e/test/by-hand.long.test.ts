// Runs the commands of docs/start/by-hand.md, the guide to building a cluster one component at a time.

import {
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { subnetOf } from '@kubelab/supervisor/cluster';
import { subnetClaimAddress } from '@kubelab/topology';
import t, { type Test } from 'tap';
import { readGuideSteps, runGuideStep } from '../src/by-hand-guide.js';
import { root } from '../src/cluster.js';
import { startGuideShell } from '../src/guide-shell.js';
import { findKubectls } from '../src/kubectl.js';
import { untilSubnetIsFree } from '../src/port-locks.js';
import { mustRun, run } from '../src/run.js';

/** The port that the guide uses. */
const port = 10_443;
const nobodyUid = 65_534;
const userIds = process.getuid?.() === 0 ? { uid: nobodyUid, gid: nobodyUid } : {};

/**
 * The test runs in a copy of the package, because the guide creates a folder there, and the user "nobody"
 * needs read access.
 */
const packageCopy = mkdtempSync(join(tmpdir(), 'kubelab-by-hand-'));
const { files }: { files: string[] } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const packageEntries = files
  .filter((name) => !name.startsWith('!'))
  .map((name) => name.replace(/\/\*.*/, ''));
for (const name of new Set(['package.json', ...packageEntries]))
  cpSync(join(root, name), join(packageCopy, name), {
    recursive: true,
    filter: (path) => !/\.map$|\/node_modules$/.test(path),
  });
if (userIds.uid !== undefined) chownSync(packageCopy, userIds.uid, userIds.gid);

/**
 * `programs` links to every program on PATH except kubectl, so that kubelab uses its built-in kubectl.
 * `stock` holds the upstream kubectl.
 */
const [programsFolder, stockKubectlFolder] = [join(packageCopy, 'programs'), join(packageCopy, 'stock')];
for (const folder of [programsFolder, stockKubectlFolder]) mkdirSync(folder);
const searchPath = [dirname(process.execPath), ...(process.env.PATH ?? '').split(':')].filter(existsSync);
const programPaths = new Map(
  searchPath
    .reverse()
    .flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)] as const)),
);
for (const [name, path] of programPaths)
  if (name !== 'kubectl') symlinkSync(path, join(programsFolder, name));

const shell = startGuideShell('/bin/sh', [], {
  cwd: packageCopy,
  env: { PATH: programsFolder, HOME: packageCopy },
  ...userIds,
});
const servers: Server[] = [];
const listen = (address: { host: string; port: number }) =>
  new Promise<Server>((resolve, reject) => {
    const server = createServer((socket) => socket.destroy()).unref();
    servers.push(server);
    server.once('error', reject).listen(address, () => resolve(server));
  });

t.teardown(async () => {
  await shell.close();
  for (const server of servers) server.close();
  rmSync(packageCopy, { recursive: true, force: true });
});

async function expectRefused(t: Test, command: string, reason: RegExp): Promise<void> {
  const { output, code } = await shell.runLine(command);
  t.match(output, reason, `${command} is refused`);
  t.not(code, 0);
}

/** Mistakes that a learner might make, keyed by the guide command after which the test makes them. */
const mistakesByCommand = new Map<string, (t: Test) => Promise<void>>([
  [
    'kubelab by-hand certificates --port 10443 --runtime process',
    async (t) => {
      // Reserves the pod subnet against parallel tests by listening on its lock address. A manually built
      // cluster does not do that itself.
      await listen(subnetClaimAddress(subnetOf(port)));
      await expectRefused(t, 'kubelab by-hand start apiserver-0', /needs etcd.*by-hand start etcd-raft-0/);
      await expectRefused(t, 'kubelab up', /built by hand/);
      // etcd-raft-0 listens on the base port plus 21.
      const portHolder = await listen({ host: '127.0.0.1', port: port + 21 });
      await expectRefused(
        t,
        'kubelab by-hand start etcd-raft-0',
        /port 10464, which etcd-raft-0 needs, is in use/,
      );
      await new Promise((closed) => portHolder.close(closed));
    },
  ],
  [
    'kubelab by-hand static --all',
    (t) => expectRefused(t, 'kubelab by-hand stop scheduler-0', /its kubelet would restart it/),
  ],
]);

t.test('docs/start/by-hand.md works as written, for an ordinary user with either kubectl', async (t) => {
  await mustRun('cp', ['-L', findKubectls().at(-1) ?? 'kubectl', join(stockKubectlFolder, 'kubectl')]);
  await untilSubnetIsFree(port);
  // Cleans up even if this test is killed.
  await shell.runLine("trap 'node dist/kubelab.mjs --name hand down >/dev/null' EXIT");
  for (const step of readGuideSteps()) {
    const startedAtMs = performance.now();
    await runGuideStep(shell, step);
    if (/^kubectl (get|logs|exec) /.test(step.command))
      await runGuideStep(shell, step, `PATH=${stockKubectlFolder}:$PATH ${step.command}`);
    t.pass(`${step.command} (${((performance.now() - startedAtMs) / 1_000).toFixed(1)} s)`);
    await mistakesByCommand.get(step.command)?.(t);
    mistakesByCommand.delete(step.command);
  }
  t.strictSame([...mistakesByCommand.keys()], [], 'each mistake follows a command of the guide');
  const remainingProcesses = await run('find', [
    '/proc',
    '-maxdepth',
    '2',
    '-name',
    'cwd',
    '-lname',
    `${packageCopy}*`,
  ]);
  t.equal(
    remainingProcesses.stdout.trim().split('\n').length,
    1,
    `only the shell is left:\n${remainingProcesses.stdout}`,
  );
});
