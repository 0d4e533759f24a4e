// Tests that the kubelet's state files stay compatible across kubelab upgrades and downgrades.

import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { stopAllPods } from '../src/index.js';
import type { PodSandbox } from '../src/runtime/cri.js';
import { Inventory } from '../src/runtime/inventory.js';

/** The data folder of a kubelet of the first release: see testing/e2e/test/format-1.test.ts. */
const fixtureDirectory = fileURLToPath(
  new URL('../../../../testing/e2e/fixtures/format-1/node-1', import.meta.url),
);
/** The UID of the pod in the fixture. */
const uid = '1ceb7e25-aa32-4631-9c34-77ef89c41aae';
const recordPaths = [`pods/${uid}/sandbox.json`, `pods/${uid}/containers/main_0/container.json`];
const world = createRealWorld({ host: 'format-1-test' });

/** Copies the folder and adjusts the paths in its records. */
function copyFixtureTo(dataDirectory: string, editRecord = (text: string) => text): void {
  cpSync(fixtureDirectory, dataDirectory, { recursive: true });
  for (const file of recordPaths) {
    const text = readFileSync(`${fixtureDirectory}/${file}`, 'utf8');
    const relocatedText = text.replaceAll('/tmp/kubelab-format-1/kubelab-wtoIVW/node-1', dataDirectory);
    writeFileSync(`${dataDirectory}/${file}`, editRecord(relocatedText));
  }
}

const createInventory = (dataDirectory: string) =>
  new Inventory<PodSandbox>(
    { world, dataDirectory, podCidr: '127.90.1.0/24', nodeIp: '127.90.1.1' },
    async (_id, file) => file,
  );

t.test('a kubelet finds the pods that a kubelet of the first release left running', async (t) => {
  const dataDirectory = t.testdir();
  copyFixtureTo(dataDirectory);
  const inventory = createInventory(dataDirectory);
  await inventory.loadFromDisk({ container: async () => undefined });
  t.match(inventory.sandboxes(), [{ name: 'released', namespace: 'default', formerIps: ['127.90.1.2'] }]);
  t.match(await inventory.statuses(), [{ name: 'main', image: 'kubelab/echo', state: 'CONTAINER_RUNNING' }]);
  await stopAllPods(world, { dataDirectory });
  t.notOk(existsSync(`${dataDirectory}/logs/writer.json`), 'the record of the old log writer is removed too');
});

t.test('records of a newer kubelet are left alone', async (t) => {
  const dataDirectory = t.testdir();
  copyFixtureTo(dataDirectory, (text) => text.replace('{', '{"format":2,'));
  const newerFormatError = {
    name: 'NewerFormatError',
    message: /sandbox\.json was written by a newer version/,
  };
  await t.rejects(
    createInventory(dataDirectory).loadFromDisk({ container: async () => undefined }),
    newerFormatError,
  );
  await t.rejects(stopAllPods(world, { dataDirectory }), newerFormatError);
});

t.test('a pod with hostUsers: false is hidden from version 0.3.0, which would run it as root', async (t) => {
  const dataDirectory = t.testdir();
  copyFixtureTo(dataDirectory, (text) => text.replace('"userns":"NODE"', '"userns":"POD"'));
  const loadSandboxIds = async () => {
    const inventory = createInventory(dataDirectory);
    await inventory.loadFromDisk({ container: async () => undefined });
    return inventory.sandboxes().map(({ id }) => id);
  };
  t.strictSame(await loadSandboxIds(), [uid], 'the record of version 0.4.0 is read');
  t.notOk(existsSync(`${dataDirectory}/pods/${uid}/sandbox.json`));
  t.strictSame(await loadSandboxIds(), [uid]);
  copyFixtureTo(dataDirectory, (text) =>
    text.replace('"userns":"NODE"', '"userns":"POD"').replace('127.90.1.2', '127.90.1.9'),
  );
  const inventory = createInventory(dataDirectory);
  await inventory.loadFromDisk({ container: async () => undefined });
  t.match(
    inventory.sandboxes(),
    [{ formerIps: ['127.90.1.9'] }],
    'a record written after a downgrade to 0.4.0 wins',
  );
  await stopAllPods(world, { dataDirectory });
});
