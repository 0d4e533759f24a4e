// Tests that a setup which cannot succeed stops early, and that images are taken from the next source.

import type { KubeObject } from '@kubelab/api';
import { Client } from '@kubelab/client';
import type { ImageManager } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import { messageOf } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import type { StoreAccess } from '../src/host.js';
import { TestImages } from '../src/install/images.js';
import { awaitSetup } from '../src/install/setup-wait.js';
import { createHost, type Files, makeManifest } from './applications.js';
import { withFakeSession } from './session.js';

const make = (id: string, spec?: object) => makeManifest(id, spec, { namespace: 'default' });
const makeJob = (serviceAccountName: string) =>
  make('batch/v1/Job/setup', { template: { spec: { serviceAccountName } } });
const usingSecret = (optional = false) => ({
  containers: [{ env: [{ valueFrom: { secretKeyRef: { name: 'db', key: 'url', optional } } }] }],
});
const mounting = (volume: object) => ({
  containers: [{ volumeMounts: [{ name: 'v' }] }],
  volumes: [{ name: 'v', ...volume }],
});

/** Waits up to 10 s for a Deployment with this pod spec. Only the ServiceAccount `writer` has permissions. */
function setupError(spec: object, ...others: KubeObject[]): Promise<unknown> {
  const objects = [
    make('apps/v1/Deployment/web', { template: { spec } }),
    make('v1/ServiceAccount/writer'),
    ...others,
  ];
  return withFakeSession({ objects }, (base) => {
    const api = new Client({
      ...base.api.transport,
      request: async (request) => {
        if (request.method !== 'POST') return base.api.transport.request(request);
        const allowed = Buffer.from(request.body ?? []).includes('system:serviceaccount:default:writer');
        const review = { ...make('authorization.k8s.io/v1/SubjectAccessReview/'), status: { allowed } };
        return { code: 201, headers: {}, body: Buffer.from(JSON.stringify(review)) };
      },
    });
    const session = { ...base, api, test: { ...base.test, objects } };
    return awaitSetup(session, new TestImages(session), async () => 'pod web-a: pending').catch(messageOf);
  });
}

t.test('a missing object stops the setup before its timeout', async (t) => {
  const usingPvc = mounting({ persistentVolumeClaim: { claimName: 'data' } });
  const cases: readonly (readonly [RegExp, object, ...KubeObject[]])[] = [
    [
      /Secret db \(keys: url\).*ExternalSecret db creates it/,
      usingSecret(),
      make('a.io/v1/ExternalSecret/db'),
    ],
    [/Secret db/, usingSecret(), makeJob('default')],
    [
      /Secret db/,
      usingSecret(),
      { ...makeJob('writer'), status: { completionTime: '2026-01-01T00:00:00Z' } },
    ],
    [/the key url, which Secret db lacks/, usingSecret(), make('v1/Secret/db')],
    [/ConfigMap site/, mounting({ configMap: { name: 'site' } })],
    [/ServiceAccount app/, { serviceAccountName: 'app' }],
    [/PersistentVolumeClaim data/, usingPvc],
    [
      /StorageClass gp3.*gp3: disk/,
      usingPvc,
      make('v1/PersistentVolumeClaim/data', { storageClassName: 'gp3' }),
    ],
  ];
  for (const [need, spec, ...others] of cases)
    t.match(
      await setupError(spec, ...others),
      new RegExp(`cannot start:\n +Deployment web needs ${need.source}`),
    );
});

t.test('the setup waits if the object is optional, or may still be created', async (t) => {
  t.match(await setupError(usingSecret(true)), /set setupTimeout$/);
  t.match(
    await setupError(usingSecret(), { ...make('v1/Secret/db'), data: { url: '' } }),
    /set setupTimeout$/,
  );
  t.match(await setupError(usingSecret(), makeJob('writer')), /set setupTimeout\n.*needs Secret db/);
});

t.test(
  'the error names the status of a failing probe, and suggests more time only if that may help',
  async (t) => {
    const errorWith = (status: number, name = 'web-a') => {
      const message = `Readiness probe failed: HTTP probe failed with statuscode: ${status}`;
      return setupError({}, { ...make('v1/Event/probe'), involvedObject: { name }, message });
    };
    t.match(
      await errorWith(404),
      /pending\n +The readiness probe of pod web-a gets the HTTP status 404. Check/,
    );
    t.match(await errorWith(503), /set setupTimeout\n.*status 503$/);
    t.match(await errorWith(404, 'db-a'), /set setupTimeout$/);
  },
);

/** Handles a failed pull of `shop:1`. Returns the warnings and the error. */
async function pullOutcome(t: Test, files: Files, errors: { pull: string; load?: string }): Promise<string> {
  const base = await withFakeSession({ objects: [] }, async (session) => session);
  const host = createHost(t, files);
  const manager: Partial<ImageManager> = {
    pull: () => Promise.reject(new UsageError(errors.pull)),
    load: async () => (errors.load ? Promise.reject(new UsageError(errors.load)) : []),
  };
  const images: StoreAccess = { exists: async () => true, use: (work) => work(manager as ImageManager) };
  const access = { ...base.access, images, readCredentials: async () => undefined };
  const lines: string[] = [];
  await new TestImages({ ...base, host, access, warn: (text) => lines.push(text) })
    .handleWaitingState('shop:1', { reason: 'ErrImagePull' })
    .catch((error: unknown) => lines.push(messageOf(error)));
  return lines.join('\n');
}

t.test('Docker pulls an image that kubelab cannot pull', async (t) => {
  const docker = { 'bin/docker': '#!/bin/sh\necho data' };
  const pull = 'the image is for linux/amd64, this machine is linux/arm64';
  t.equal(await pullOutcome(t, docker, { pull: 'denied' }), '');
  t.match(await pullOutcome(t, {}, { pull }), /docker pull --platform linux\/amd64 shop:1$/);
  t.match(
    await pullOutcome(t, docker, { pull, load: 'shop:1 lacks blobs/a' }),
    /^The local image shop:1 is not used/,
  );
});
