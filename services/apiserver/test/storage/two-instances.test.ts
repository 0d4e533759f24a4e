import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { type ApiResult, pick, startReadyServer } from '../harness.js';

const configMapsPath = '/api/v1/namespaces/default/configmaps';
const servicesPath = '/api/v1/namespaces/default/services';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };

function itemsOf(response: ApiResult): readonly unknown[] {
  const found = response.at('items');
  return Array.isArray(found) ? found : [];
}

t.test('two apiservers that share a store', async (t) => {
  const firstServer = await startReadyServer();
  t.teardown(() => firstServer.stop());
  const secondServer = await startReadyServer(firstServer.store, 'apiserver-1');
  t.teardown(() => secondServer.stop());
  const servers = [firstServer, secondServer];
  const otherServerFor = (index: number) => servers[(index + 1) % 2] ?? firstServer;
  const serverFor = (index: number) => servers[index % 2] ?? firstServer;

  t.test(
    'objects that one apiserver writes can be read, listed, selected and counted at the other',
    async (t) => {
      // This object fills the first page, so that the new object is among the remaining items.
      await firstServer.call('POST', configMapsPath, { body: { metadata: { name: 'a-first' } } });
      for (let index = 0; index < 20; index += 1) {
        const name = `w${index}`;
        const createResponse = await serverFor(index).call('POST', configMapsPath, {
          body: { metadata: { name, labels: { at: `${index}` } } },
        });
        t.equal(createResponse.code, 201);
        const [getResponse, fullList, filteredList, firstPage] = await Promise.all([
          otherServerFor(index).call('GET', `${configMapsPath}/${name}`),
          otherServerFor(index).call('GET', configMapsPath),
          otherServerFor(index).call('GET', configMapsPath, { query: { labelSelector: `at=${index}` } }),
          otherServerFor(index).call('GET', configMapsPath, { query: { limit: '1' } }),
        ]);
        t.equal(getResponse.code, 200);
        t.ok(itemsOf(fullList).some((item) => pick(item, 'metadata.name') === name));
        t.equal(itemsOf(filteredList).length, 1);
        t.ok(
          Number(firstPage.at('metadata.resourceVersion')) >=
            Number(createResponse.at('metadata.resourceVersion')),
        );
        t.equal(firstPage.at('metadata.remainingItemCount'), itemsOf(fullList).length - 1);
        await serverFor(index).call('DELETE', `${configMapsPath}/${name}`);
        t.equal((await otherServerFor(index).call('GET', `${configMapsPath}/${name}`)).code, 404);
        t.notOk(
          itemsOf(await otherServerFor(index).call('GET', configMapsPath)).some(
            (item) => pick(item, 'metadata.name') === name,
          ),
        );
      }
    },
  );

  t.test('a list continues at another apiserver, at the same revision', async (t) => {
    for (const name of ['p1', 'p2', 'p3'])
      await firstServer.call('POST', configMapsPath, { body: { metadata: { name } } });
    const page = await firstServer.call('GET', configMapsPath, { query: { limit: '1' } });
    await firstServer.call('POST', configMapsPath, { body: { metadata: { name: 'p0' } } });
    const remainingPage = await secondServer.call('GET', configMapsPath, {
      query: { continue: String(page.at('metadata.continue')) },
    });
    t.equal(remainingPage.at('metadata.resourceVersion'), page.at('metadata.resourceVersion'));
    t.notOk(itemsOf(remainingPage).some((item) => pick(item, 'metadata.name') === 'p0'));
    t.ok(itemsOf(remainingPage).some((item) => pick(item, 'metadata.name') === 'p3'));
  });

  t.test('generated names are unique', async (t) => {
    const responses = await Promise.all(
      Array.from({ length: 100 }, (_, index) =>
        serverFor(index).call('POST', configMapsPath, { body: { metadata: { generateName: 'g-' } } }),
      ),
    );
    t.strictSame(new Set(responses.map(({ code }) => code)), new Set([201]));
    t.equal(new Set(responses.map((response) => response.at('metadata.name'))).size, responses.length);
  });

  t.test('addresses and ports are unique, even with concurrent requests to both servers', async (t) => {
    const spec = { type: 'NodePort', ports: [{ port: 80 }] };
    const responses = await Promise.all(
      Array.from({ length: 40 }, (_, index) =>
        serverFor(index).call('POST', servicesPath, { body: { metadata: { name: `s${index}` }, spec } }),
      ),
    );
    t.strictSame(new Set(responses.map(({ code }) => code)), new Set([201]));
    t.equal(new Set(responses.map((response) => response.at('spec.clusterIP'))).size, responses.length);
    t.equal(
      new Set(responses.map((response) => response.at('spec.ports.0.nodePort'))).size,
      responses.length,
    );
    const allocatedPorts = new Set(responses.map((response) => response.at('spec.ports.0.nodePort')));
    // At most 40 of these 41 ports are allocated, so one is free. Ten requests then race for that port.
    const nodePort = Array.from({ length: 41 }, (_, index) => 31_700 + index).find(
      (port) => !allocatedPorts.has(port),
    );
    const fixedPortSpec = { ...spec, ports: [{ port: 80, nodePort }] };
    const raceResponses = await Promise.all(
      Array.from({ length: 10 }, (_, index) =>
        serverFor(index).call('POST', servicesPath, {
          body: { metadata: { name: `r${index}` }, spec: fixedPortSpec },
        }),
      ),
    );
    t.equal(raceResponses.filter(({ code }) => code === 201).length, 1);
    t.ok(raceResponses.every(({ code }) => code === 201 || code === 422));
    t.match(
      raceResponses.find(({ code }) => code === 422)?.at('message'),
      /provided port is already allocated/,
    );
  });

  t.test('a write that loses a race is retried only if its client still waits', async (t) => {
    await firstServer.call('POST', configMapsPath, { body: { metadata: { name: 'contended' } } });
    const patch = (value: string, signal: AbortSignal): Promise<ApiResult> =>
      firstServer.call('PATCH', `${configMapsPath}/contended`, {
        body: { data: { value } },
        headers: mergePatchHeaders,
        signal,
      });
    const abandonedPatches = Array.from({ length: 8 }, (_, index) =>
      patch(`old-${index}`, AbortSignal.abort()),
    );
    t.equal((await patch('new', new AbortController().signal)).code, 200);
    t.ok((await Promise.all(abandonedPatches)).filter(({ code }) => code === 504).length >= 7);
    t.equal((await secondServer.call('GET', `${configMapsPath}/contended`)).at('data.value'), 'new');
  });

  t.test('concurrent writes through both apiservers lose no acknowledged change', async (t) => {
    await firstServer.call('POST', configMapsPath, { body: { metadata: { name: 'counter' } } });
    const writes = await Promise.all(
      Array.from({ length: 30 }, (_, index) =>
        serverFor(index).call('PATCH', `${configMapsPath}/counter`, {
          body: { data: { [`k${index}`]: 'v' } },
          headers: mergePatchHeaders,
        }),
      ),
    );
    t.ok(writes.every(({ code }) => code === 200 || code === 409));
    const acknowledgedKeys = writes.flatMap(({ code }, index) => (code === 200 ? [`k${index}`] : []));
    // A write gets 409 only after it has lost several attempts, each to another write that succeeded.
    t.ok(acknowledgedKeys.length > 1, `${acknowledgedKeys.length} writes succeeded`);
    const { json } = await secondServer.call('GET', `${configMapsPath}/counter`);
    t.strictSame(Object.keys(propertiesOf(pick(json, 'data'))).sort(), acknowledgedKeys.sort());
  });
});
