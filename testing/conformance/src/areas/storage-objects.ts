// Conformance checks for storage API objects, which need no running pods. Each check receives a `Lab`: an API
// client with a separate namespace, named `lab.id`. Object names also default to `lab.id`.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { expect } from '../match.js';
import { createUnscheduledPod } from '../pods.js';
import { sampleFor } from '../samples.js';
import { checkEveryVerb, checkStatusSubresource, testCondition } from '../verbs.js';

const check = checkFactoryFor('storage');

const immutabilityChecks = (['configmaps', 'secrets'] as const).map((plural) =>
  check(`immutable ${plural === 'secrets' ? 'Secrets' : 'ConfigMaps'} stay as they are`, async (lab) => {
    // The values are "red" and "blue" in base64, which is valid in both kinds.
    await lab.create(plural, { data: { color: 'cmVk' } });
    await lab.patch(plural, lab.id, { data: { color: 'Ymx1ZQ==' } });
    await lab.patch(plural, lab.id, { immutable: true });
    await lab.expectRejected(
      422,
      /immutable/,
      lab.replace(plural, lab.id, (current) => ({ ...current, immutable: false })),
    );
    await lab.expectRejected(422, /immutable/, lab.patch(plural, lab.id, { data: { color: 'cmVk' } }));
    const change = { metadata: { labels: { step: 'two' } } };
    expect(await lab.patch(plural, lab.id, change), change);
    await lab.remove(plural);
  }),
);

export const storageObjectChecks: readonly ConformanceCheck[] = [
  ...immutabilityChecks,
  check('pods with volumes of a CSI driver are stored', async (lab) => {
    const volumes = [{ name: 'lab', csi: { driver: 'lab.example.com', volumeAttributes: { size: 'big' } } }];
    const manifest = {
      metadata: { labels: { lab: lab.id } },
      spec: {
        schedulerName: 'none',
        terminationGracePeriodSeconds: 0,
        volumes,
        containers: [{ name: 'main', image: 'busybox' }],
      },
    };
    expect(await createUnscheduledPod(lab, { spec: { volumes } }), {
      spec: { volumes: (list: object[]) => 'csi' in (list[0] ?? {}) },
    });
    await checkEveryVerb(lab, { plural: 'pods', makeManifest: () => manifest });
  }),
  check('volumes and claims take a status', async (lab) => {
    for (const plural of ['persistentvolumes', 'persistentvolumeclaims'])
      await lab.create(plural, await sampleFor(plural).makeManifest(lab));
    await checkStatusSubresource(
      lab,
      'persistentvolumeclaims',
      lab.id,
      { conditions: [testCondition] },
      { annotations: false },
    );
    const status = { message: 'from a client', reason: 'Checked' };
    await checkStatusSubresource(lab, 'persistentvolumes', lab.id, status, { annotations: false });
  }),
  check('a VolumeAttachment is attached at /status', async (lab) => {
    const manifest = await sampleFor('volumeattachments').makeManifest(lab);
    const isNotAttached = (attached: unknown) => attached !== true;
    expect(await lab.create('volumeattachments', manifest), { status: { attached: isNotAttached } });
    const subresource = { sub: 'status' };
    const attachedStatus = (value: boolean) => ({ status: { attached: value } });
    expect(
      await lab.patch('volumeattachments', lab.id, attachedStatus(true), subresource),
      attachedStatus(true),
    );
    const markDetached = (current: object) => ({ ...current, ...attachedStatus(false) });
    expect(await lab.replace('volumeattachments', lab.id, markDetached, subresource), attachedStatus(false));
  }),
];
