// Conformance checks for watches. Each check receives a `Lab`: an API client with a separate namespace.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect } from '../match.js';

const check = checkFactoryFor('api-machinery');

function createConfigMap(lab: Lab, name: string, group = 'a') {
  return lab.create('configmaps', { metadata: { name, labels: { group } }, data: { step: '0' } });
}

/** Modifies the ConfigMap by setting `data.step`, and returns its new resourceVersion. */
async function setStep(lab: Lab, name: string, value: number): Promise<string> {
  return (await lab.patch('configmaps', name, { data: { step: String(value) } })).metadata.resourceVersion;
}

const labelSelector = 'group in (a, b)';

export const watchChecks: readonly ConformanceCheck[] = [
  check('a watch goes on from the last event seen', async (lab) => {
    const firstWatch = await lab.watch('configmaps', { labelSelector });
    await createConfigMap(lab, 'one');
    await setStep(lab, 'one', 1);
    const { object } = await firstWatch.until({ type: 'MODIFIED', object: { data: { step: '1' } } });
    firstWatch.close();
    await setStep(lab, 'one', 2);
    await lab.remove('configmaps', 'one');
    const { resourceVersion } = object.metadata;
    const resumedWatch = await lab.watch('configmaps', { labelSelector, resourceVersion });
    await resumedWatch.until({ type: 'DELETED' });
    expect(resumedWatch.summary, ['MODIFIED one', 'DELETED one']);
  }),
  check('a watch from an older version tells what came after it', async (lab) => {
    await createConfigMap(lab, 'one');
    const resourceVersion = await setStep(lab, 'one', 1);
    await setStep(lab, 'one', 2);
    await lab.remove('configmaps', 'one');
    const watch = await lab.watch('configmaps', { labelSelector, resourceVersion });
    await watch.until({ type: 'DELETED' });
    expect(watch.events, [
      { type: 'MODIFIED', object: { data: { step: '2' } } },
      { type: 'DELETED', object: { data: { step: '2' } } },
    ]);
  }),
  check('watches see the events of their labels only', async (lab) => {
    const startWatch = (selector: string) => lab.watch('configmaps', { labelSelector: selector });
    const [watchA, watchB, combinedWatch] = [
      await startWatch('group=a'),
      await startWatch('group=b'),
      await startWatch(labelSelector),
    ];
    await createConfigMap(lab, 'one', 'a');
    await setStep(lab, 'one', 1);
    await createConfigMap(lab, 'two', 'b');
    await lab.remove('configmaps', 'one');
    await lab.remove('configmaps', 'two');
    const eventsOfA = ['ADDED one', 'MODIFIED one', 'DELETED one'];
    await combinedWatch.until({ type: 'DELETED', object: { metadata: { name: 'two' } } });
    await watchA.until({ type: 'DELETED' });
    await watchB.until({ type: 'DELETED' });
    expect(watchA.summary, eventsOfA);
    expect(watchB.summary, ['ADDED two', 'DELETED two']);
    expect(combinedWatch.summary, ['ADDED one', 'MODIFIED one', 'ADDED two', 'DELETED one', 'DELETED two']);
  }),
  check('an object that leaves the selector is deleted for the watch', async (lab) => {
    const watch = await lab.watch('configmaps', { labelSelector: 'group=a' });
    await createConfigMap(lab, 'one');
    const setGroup = (group: string) => lab.patch('configmaps', 'one', { metadata: { labels: { group } } });
    await setGroup('b');
    await setStep(lab, 'one', 1);
    await setGroup('a');
    await setStep(lab, 'one', 2);
    await lab.remove('configmaps', 'one');
    await watch.until({ type: 'MODIFIED', object: { data: { step: '2' } } });
    await watch.until({ type: 'DELETED' });
    expect(watch.summary, ['ADDED one', 'DELETED one', 'ADDED one', 'MODIFIED one', 'DELETED one']);
  }),
  check('watches from different versions tell the same order', async (lab) => {
    const firstWatch = await lab.watch('configmaps', { labelSelector });
    const createUpdateDelete = async (name: string) => {
      await createConfigMap(lab, name);
      for (let value = 1; value < 6; value += 1) await setStep(lab, name, value);
      await lab.remove('configmaps', name);
    };
    await Promise.all(['one', 'two', 'three'].map(createUpdateDelete));
    await createConfigMap(lab, 'last');
    const lastEvent = { type: 'ADDED', object: { metadata: { name: 'last' } } };
    await firstWatch.until(lastEvent);
    const versions = firstWatch.events.map(({ object }) => object.metadata.resourceVersion);
    for (const index of [0, 5, 10, 15]) {
      const laterWatch = await lab.watch('configmaps', { labelSelector, resourceVersion: versions[index] });
      await laterWatch.until(lastEvent);
      const laterVersions = laterWatch.events.map(({ object }) => object.metadata.resourceVersion);
      expect(laterVersions, versions.slice(index + 1), `the watch from event ${index}`);
      laterWatch.close();
    }
  }),
];
