import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ConfigMap, knownKind } from '@kubelab/api';
import { Client, connectApiserver } from '@kubelab/client';
import { signCsr } from '@kubelab/pki';
import { type RangeRequest, StoreError } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import t from 'tap';
import {
  commonNameAttribute,
  createCsr,
  encodeTlv,
  organizationAttribute,
} from '../auth/certificate-requests.js';
import { startReadyServer } from '../harness.js';

const configMapsPath = '/api/v1/namespaces/default/configmaps';

t.test("the watch cache loads a kind whose objects exceed the store's response size limit", async (t) => {
  const firstServer = await startReadyServer();
  t.teardown(() => firstServer.stop());
  const configMapNames = ['a', 'b', 'c', 'd', 'e'];
  for (const name of configMapNames)
    await firstServer.call('POST', configMapsPath, { body: { metadata: { name } } });
  const { store } = firstServer;
  const originalRange = store.range.bind(store);
  store.range = async (request: RangeRequest, options) => {
    const response = await originalRange(request, options);
    if (response.kvs.length > 2 && Buffer.from(request.key).includes('configmaps'))
      throw new StoreError('answerTooLarge', 'done, but the answer is too large');
    return response;
  };
  const secondServer = await startReadyServer(store, 'apiserver-1');
  t.teardown(() => secondServer.stop());
  const items = configMapNames.map((name) => ({ metadata: { name } }));
  const list = await secondServer.call('GET', configMapsPath);
  t.match(list.at('items'), items);
  const revision = Number(list.at('metadata.resourceVersion')) - 1;
  const query = { resourceVersion: String(revision), resourceVersionMatch: 'Exact' };
  const pastList = await secondServer.call('GET', configMapsPath, { query });
  t.match(pastList.at('items'), items.slice(0, 4), 'a list at a past revision also works');
});

t.test(
  'a client of the internal RPC protocol receives a list that exceeds the message size limit',
  async (t) => {
    const server = await startReadyServer();
    t.teardown(() => server.stop());
    const { world, caPem, apiserver } = server;
    const largeValues = [...'abcdefghi'].map((letter) => letter.repeat(1_000_000));
    for (const text of largeValues)
      await server.call('POST', configMapsPath, { body: { metadata: { name: text[0] }, data: { text } } });
    // Issue a client certificate for the group system:masters. 0x0c is the DER tag of a UTF8String.
    const { pem, keyPem } = createCsr([
      [commonNameAttribute('ann')],
      [organizationAttribute(encodeTlv(0x0c, Buffer.from('system:masters')))],
    ]);
    const authority = { certPem: caPem, keyPem: readFileSync(join(server.directory, 'ca.key'), 'utf8') };
    const validity = { nowMs: Date.now(), durationMs: 600_000, serialNumber: new Uint8Array(16).fill(9) };
    const certPem = await signCsr(authority, pem, {
      usages: ['digital signature', 'client auth'],
      ...validity,
    });
    const context = { world, telemetry: silentTelemetry(world, 'test', 'test'), links: createLinks() };
    const tls = { caPem, certPem, keyPem, identity: { commonName: 'ann', organizations: [] } };
    const transport = connectApiserver(context, { addresses: [apiserver.address], tls });
    t.teardown(() => transport.close());
    const { items } = await new Client(transport)
      .for<ConfigMap>(knownKind('', 'v1', 'ConfigMap'))
      .list({ namespace: 'default' });
    t.strictSame(
      items.map(({ data }) => largeValues.indexOf(data?.text ?? '')),
      [...largeValues.keys()],
    );
  },
);
