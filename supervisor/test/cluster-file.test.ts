import { copyFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { keepDamagedClusterFile, readCluster, writeCluster } from '../src/cluster/cluster-file.js';
import { components } from '../src/cluster/topology.js';

/** A cluster.json that the first release wrote. testing/e2e/test/format-1.test.ts uses the same fixture. */
const format1Fixture = fileURLToPath(
  new URL('../../../testing/e2e/fixtures/format-1/cluster.json', import.meta.url),
);
const world = createRealWorld({ host: 'cluster-file-test' });

t.test('the state of the first release is read, and its file becomes private', async (t) => {
  const directory = t.testdir();
  copyFileSync(format1Fixture, `${directory}/cluster.json`);
  const cluster = await readCluster(world, directory);
  t.match(cluster, {
    port: 26443,
    nodes: 1,
    hollowNodes: 0,
    runtime: 'restricted',
    dataDirectory: directory,
  });
  if (cluster !== undefined) await writeCluster(world, cluster);
  t.strictSame(await readCluster(world, directory), cluster);
  t.equal(statSync(`${directory}/cluster.json`).mode & 0o777, 0o600);
});

t.test('the runtime `process` of an earlier release does not count as a choice', async (t) => {
  const directory = t.testdir();
  const readRuntime = async (format: number, runtime: string) => {
    writeFileSync(`${directory}/cluster.json`, JSON.stringify({ format, port: 6443, nodes: 1, runtime }));
    return (await readCluster(world, directory))?.runtime;
  };
  t.equal(await readRuntime(3, 'process'), 'restricted');
  t.equal(await readRuntime(3, 'namespace'), 'namespace');
  t.equal(await readRuntime(4, 'process'), 'process');
});

t.test('a newer format and a damaged file each have their own error message', async (t) => {
  const directory = t.testdir();
  writeFileSync(`${directory}/cluster.json`, '{"format":5,"port":6443,"nodes":2}');
  await t.rejects(readCluster(world, directory), {
    name: 'UsageError',
    message: /written by a newer version/,
  });
  for (const text of ['{"port":', '{"port":"6443"}']) {
    writeFileSync(`${directory}/cluster.json`, text);
    await t.rejects(
      readCluster(world, directory),
      /cluster.json is not a valid cluster file .* To keep all objects and volumes/,
    );
  }
});

t.test('the kubelets get the OCI runtime of the stored options', async (t) => {
  const dataDirectory = t.testdir();
  const options = { port: 6443, nodes: 1, hollowNodes: 0, dataDirectory };
  await writeCluster(world, { ...options, runtime: 'namespace', ociRuntime: 'runc' });
  const kubelet = components((await readCluster(world, dataDirectory)) ?? options).find(
    ({ kind }) => kind === 'kubelet',
  );
  t.match(kubelet?.args.join(' '), ' --oci-runtime runc ');
});

t.test('the copy stands in for a damaged or missing file, and a start keeps the damaged text', async (t) => {
  const dataDirectory = t.testdir();
  const path = `${dataDirectory}/cluster.json`;
  await writeCluster(world, { port: 7443, nodes: 1, members: 1, hollowNodes: 0, dataDirectory });
  const cluster = await readCluster(world, dataDirectory);
  const notes: string[] = [];
  for (const damage of [() => writeFileSync(path, '{"port": 7443,}'), () => rmSync(path)]) {
    damage();
    t.strictSame(await readCluster(world, dataDirectory), cluster);
    await keepDamagedClusterFile(world, dataDirectory, (note) => notes.push(note));
  }
  t.match(notes, [/cluster.json was damaged/, /cluster.json was missing/]);
  t.equal(readFileSync(`${path}.replaced`, 'utf8'), '{"port": 7443,}');
});
