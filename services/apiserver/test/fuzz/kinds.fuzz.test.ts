import { convertedKinds, groupVersionOf, type KindInfo, kinds, objectPath } from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { startServerWithVersion } from '../harness.js';
import { randomObject } from './random-objects.js';

const runsPerKind = 40;
const tableHeaders = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };

t.test('a random object is rejected, or can be written back, shown as a Table and deleted', async (t) => {
  const server = await startServerWithVersion();
  t.teardown(() => server.stop());
  const { call } = server;
  const acceptedKinds = new Set<KindInfo>();

  const checkLifecycle = async (kind: KindInfo, body: Record<string, unknown>) => {
    const path = objectPath(kind, kind.namespaced ? 'default' : undefined);
    const createResponse = await call('POST', path, { body: { metadata: { name: 'fuzz' }, ...body } });
    if (createResponse.code >= 500) throw new Error(`${createResponse.code} ${createResponse.text}`);
    if (createResponse.code !== 201) return;
    acceptedKinds.add(kind);
    const samplePath = `${path}/fuzz`;
    const putResponse = await call('PUT', samplePath, { body: createResponse.json });
    if (putResponse.code !== 200)
      throw new Error(`sending the response back is refused: ${putResponse.text}`);
    if (putResponse.at('metadata.resourceVersion') !== createResponse.at('metadata.resourceVersion'))
      throw new Error(
        `sending the response back changes it: ${createResponse.text} became ${putResponse.text}`,
      );
    const statusResponse = await call('PATCH', `${samplePath}/status`, {
      body: { status: body.status ?? {} },
      headers: { 'content-type': 'application/merge-patch+json' },
    });
    if (statusResponse.code >= 500) throw new Error(`status: ${statusResponse.text}`);
    const tableResponse = await call('GET', samplePath, { headers: tableHeaders });
    if (tableResponse.code !== 200) throw new Error(`not printed: ${tableResponse.text}`);
    const deleteResponse = await call('DELETE', samplePath, {
      body: { propagationPolicy: 'Background', gracePeriodSeconds: 0 },
    });
    if (deleteResponse.code !== 200) throw new Error(`not deleted: ${deleteResponse.text}`);
  };

  for (const kind of [...kinds, ...convertedKinds].filter((candidate) => candidate.kind !== 'Namespace')) {
    const property = fc.asyncProperty(fc.gen(), (draw) =>
      checkLifecycle(kind, randomObject(draw, kind.schema, 0)),
    );
    const { failed, counterexample, errorInstance } = await fc.check(property, {
      seed: 1,
      numRuns: runsPerKind,
      endOnFailure: true,
    });
    const errorMessage = errorInstance instanceof Error ? errorInstance.message : '';
    t.notOk(
      failed,
      `${groupVersionOf(kind)} ${kind.kind} ${failed ? `${errorMessage} ${String(counterexample)}` : ''}`,
    );
  }
  // A random object of the other kinds, such as Pod, is never valid. fuzz-fields.test.ts covers those too.
  t.ok(acceptedKinds.size >= 30, `objects of ${acceptedKinds.size} kinds were accepted`);
});
