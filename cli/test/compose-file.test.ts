import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseInstanceName } from '@kubelab/topology';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { parse } from 'yaml';
import { generatedFiles } from '../src/features/compose/generated-files.js';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../../..');

t.test('the generated files are up to date', async (t) => {
  for (const [path, text] of Object.entries(generatedFiles()))
    t.equal(readFileSync(join(root, path), 'utf8'), text, `${path}: run 'npm run generate'`);
});

const runComposeFile = (...args: readonly string[]) =>
  spawnSync(process.execPath, [join(root, 'dist/kubelab.mjs'), 'compose-file', ...args], {
    encoding: 'utf8',
  });

t.test('no service depends on a component, so starting a service starts no other component', async (t) => {
  const { services } = parse(runComposeFile('--nodes=3', '--members=5').stdout, {
    merge: true,
    maxAliasCount: -1,
  });
  t.ok(services['etcd-raft-4'] && services['node-3']);
  const dependencies = Object.values(services).flatMap((service) =>
    Object.keys(propertiesOf(service).depends_on ?? {}),
  );
  t.ok(dependencies.includes('set-up'));
  t.strictSame(
    dependencies.filter((name) => parseInstanceName(name) || name === 'supervisor'),
    [],
  );
  t.equal(services['node-3'].network_mode, 'service:machine-3');
  t.notMatch(
    dependencies.join(),
    'machine-',
    'no explicit dependency on a machine container, which would break the restart order',
  );
});

t.test('the servers start first, and no component starts before set-up has succeeded', async (t) => {
  const { services } = parse(runComposeFile().stdout, { merge: true, maxAliasCount: -1 });
  const first = { 'set-up': { condition: 'service_completed_successfully' } };
  for (const name of ['etcd-raft-2', 'apiserver-0', 'cli'])
    t.strictSame(services[name].depends_on, first, name);
  for (const name of ['scheduler-0', 'node-1', 'supervisor'])
    t.strictSame(services[name].depends_on, { cli: { condition: 'service_started' } }, name);
});

t.test('compose-file leaves kinds out, and takes the components from a file', async (t) => {
  const folder = t.testdir({
    'a.yaml': 'members: 1\nnodes: [{ memory: 1Gi }]\n',
    'b.yaml': 'nodes: 1\nport: 7000\n',
  });
  const { stdout } = runComposeFile(`--config=${folder}/a.yaml`, '--without=dashboard');
  t.match(stdout, '--node-memory=1Gi');
  t.notMatch(stdout, /dashboard-0|etcd-raft-1|node-2/);
  t.match(runComposeFile(`--config=${folder}/b.yaml`), {
    status: 1,
    stderr: /line 2.*port applies only to 'kubelab up'/,
  });
});

t.test('compose-file replaces only its own files, and refuses sizes beyond the limits', async (t) => {
  const folder = t.testdir({ 'notes.md': 'mine' });
  t.match(runComposeFile(join(folder, 'notes.md')), { status: 1, stderr: /exists/ });
  t.equal(readFileSync(join(folder, 'notes.md'), 'utf8'), 'mine');
  for (const nodesFlag of ['--nodes=1', '--nodes=4'])
    t.match(runComposeFile(nodesFlag, join(folder, 'a.yml')), { status: 0, stderr: /COMPOSE_FILE=/ });
  t.match(readFileSync(join(folder, 'a.yml'), 'utf8'), '  node-4:');
  for (const invalidFlag of ['--nodes=0', '--nodes=21', '--members=10', '--node-ports=80-90'])
    t.match(runComposeFile(invalidFlag), { status: 2, stderr: /must be/ }, invalidFlag);
});
