// Tests how the namespace controller and the garbage collector handle an aggregated API. A
// `ControllerFixture` runs one controller against fixed objects and records its writes.

import { type KubeObject, statusErrors } from '@kubelab/api';
import t from 'tap';
import type { Controller } from '../src/controller.js';
import { garbageCollector } from '../src/controllers/garbage-collector.js';
import { namespaceController } from '../src/controllers/namespaces/namespace.js';
import { baseObject, ControllerFixture, deletionMetadata, ownedBy } from './controller-fixture.js';

const makeApiService = (status: string) => ({
  ...baseObject('APIService', 'v1.a.io'),
  spec: { group: 'a.io', version: 'v1', service: { name: 'a' } },
  status: { conditions: [{ type: 'Available', status }] },
});
/** An object of the aggregated API a.io/v1, whose owner does not exist. */
const widget = {
  ...baseObject('Secret', 'a', ownedBy(baseObject('Secret', 'absent'))),
  apiVersion: 'a.io/v1',
  kind: 'Widget',
};

function createFixture(controller: Controller, object: KubeObject): ControllerFixture {
  const fixture = new ControllerFixture(controller, object, makeApiService('False'));
  const resources = [
    { name: 'widgets', kind: 'Widget', namespaced: true, verbs: ['list', 'watch', 'delete'] },
  ];
  fixture.responses.set('/apis/a.io/v1', { resources });
  for (const path of ['widgets', 'namespaces/default/widgets'])
    fixture.responses.set(`/apis/a.io/v1/${path}`, { metadata: {}, items: [widget] });
  fixture.responses.set('/apis/a.io/v1/namespaces/default/widgets/a', widget);
  const { status } = statusErrors.notFound({ group: 'a.io', resource: 'widgets' }, 'gone');
  fixture.responses.set('/apis/a.io/v1/namespaces/default/widgets/gone', status);
  return fixture;
}

t.test("namespace deletion waits for an aggregated API, then deletes that API's objects", async (t) => {
  const fixture = createFixture(namespaceController, {
    ...baseObject('Namespace', 'default', deletionMetadata),
    spec: { finalizers: ['kubernetes'] },
  });
  t.strictSame(await fixture.collectWrites(), ['PUT status']);
  const failureCondition = {
    type: 'NamespaceDeletionDiscoveryFailure',
    status: 'True',
    message: 'stale GroupVersion discovery: a.io/v1',
  };
  t.match(fixture.lastWrite('status'), { status: { conditions: [failureCondition] } });
  t.strictSame(await fixture.put(makeApiService('True')).collectWrites(600), [
    'DELETE widgets/a',
    'PUT status',
  ]);
});

t.test('garbage collection includes an aggregated API once that API is available', async (t) => {
  const fixture = createFixture(
    garbageCollector,
    baseObject('Secret', 'b', ownedBy(widget, { name: 'gone', uid: 'gone' })),
  );
  t.strictSame(await fixture.collectWrites(), []);
  t.strictSame((await fixture.put(makeApiService('True')).collectWrites()).sort(), [
    'DELETE secrets/b',
    'DELETE widgets/a',
  ]);
});
