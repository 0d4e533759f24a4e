/** Finds the reasons why an installation cannot become ready, however long the test waits. */

import {
  findResourceByName,
  isFinished,
  type KindInfo,
  type KubeObject,
  localProvisioner,
  type Pod,
  podKind,
  reviewKinds,
} from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { ignoreNotFound } from '@kubelab/client';
import { valueAt } from '@kubelab/world/helpers';
import { resolveKind } from 'kubelab/for-commands';
import { hooksOf } from '../file/manifests.js';
import { jobObstacle, rolloutObstacle } from '../readiness.js';
import type { Session } from '../session.js';
import { isWorkload, podTemplateOf, titleOf } from './objects.js';
import { groupIntoPhases } from './order.js';
import { pvcTemplateNames, type Reference, referencesOf, serviceAccountOf } from './references.js';
import { objectsWithoutCrd } from './unknown-kinds.js';

export interface Blocker {
  /** The problem and its remedy. */
  readonly text: string;
  /** False if a Job, a hook or an operator may still create the missing object. */
  readonly isPermanent: boolean;
  /** It may still end by itself, but a longer timeout is unlikely to help. */
  readonly isLikelyMistake?: boolean;
}

/** An object that has to be created, or that exists and lacks a key. */
interface Need extends Reference {
  readonly text: string;
}

/** `obstacle` is what the installation currently waits for. */
export async function findBlockers(session: Session, obstacle: string): Promise<Blocker[]> {
  if (/container has runAsNonRoot|violates PodSecurity/.test(obstacle))
    return [{ text: `${obstacle}. Correct the securityContext`, isPermanent: true }];
  const blockers: Blocker[] = [];
  for (const workload of await readUnfinished(session, awaitedObjects(session, obstacle))) {
    if (isWorkload(workload) && rolloutObstacle(workload) === undefined) continue;
    const { name, namespace } = workload.metadata;
    const file = session.test.origins?.get(`${workload.kind}/${namespace}/${name}`)?.file;
    for (const need of await findNeeds(session, workload))
      blockers.push({
        text: `${titleOf(workload)}${file ? ` (${file})` : ''} needs ${need.text}`,
        isPermanent: !(await mayBeProvided(session, need, namespace)),
      });
  }
  return blockers;
}

/** Before the last hook, only the current hook counts, because a later one may supply the workloads. */
function awaitedObjects({ test }: Session, obstacle: string): KubeObject[] {
  const { main, postHooks } = groupIntoPhases(test.objects, test.namespace);
  const hook = test.objects.find(
    (object) => hooksOf(object).length > 0 && obstacle.startsWith(`${titleOf(object)}:`),
  );
  const workloads = main.filter((object) => isWorkload(object) || object.kind === 'Job');
  if (hook === undefined) return workloads;
  return hook === postHooks.at(-1) && !hooksOf(hook).includes('pre-install') ? [hook, ...workloads] : [hook];
}

/** Reads those of the objects that are installed, and still have pods to run. */
async function readUnfinished(session: Session, objects: readonly KubeObject[]): Promise<KubeObject[]> {
  const unfinished: KubeObject[] = [];
  for (const { kind, metadata } of objects.filter((object) => podTemplateOf(object).spec)) {
    const object = await read(session, { kind, name: metadata.name }, metadata.namespace);
    if (object && jobObstacle(object) && valueAt(object, 'status', 'phase') !== 'Succeeded')
      unfinished.push(object);
  }
  return unfinished;
}

async function findNeeds(session: Session, workload: KubeObject): Promise<Need[]> {
  const { namespace } = workload.metadata;
  const references = referencesOf(workload);
  const needs: (Need | undefined)[] = [];
  for (const { kind, name } of new Map(
    references.map((item) => [`${item.kind}/${item.name}`, item]),
  ).values()) {
    const object = await read(session, { kind, name }, namespace);
    const keys = references
      .flatMap((other) => (other.kind === kind && other.name === name && other.key) || [])
      .filter((key) => (valueAt(object, 'data', key) ?? valueAt(object, 'binaryData', key)) === undefined);
    const keysText = [...new Set(keys)].join(', ');
    if (object === undefined) {
      const subject = `${kind} ${name}${keysText && ` (keys: ${keysText})`}`;
      const place = kindNamed(kind).namespaced ? ` in namespace ${namespace}` : '';
      const remedy = describeRemedy(session, { kind, name }, namespace);
      needs.push({ kind, name, text: `${subject}, which does not exist${place}. ${remedy}` });
    } else if (kind === 'PersistentVolumeClaim') needs.push(await findStorageNeed(session, object));
    else if (keys.length > 0 && object.type !== 'kubernetes.io/service-account-token') {
      const text = `the key ${keysText}, which ${kind} ${name} lacks. Add the key, or correct the reference`;
      needs.push({ kind, name, key: keys[0], text });
    }
  }
  for (const template of pvcTemplateNames(workload)) {
    const name = `${template}-${workload.metadata.name}-${valueAt(workload, 'spec', 'ordinals', 'start') ?? 0}`;
    const pvc = await read(session, { kind: 'PersistentVolumeClaim', name }, namespace);
    needs.push(pvc && (await findStorageNeed(session, pvc)));
  }
  return needs.filter((need) => need !== undefined);
}

function describeRemedy({ test }: Session, { kind, name }: Reference, namespace: string | undefined): string {
  const isInManifests = test.objects.some(
    (object) =>
      titleOf(object) === `${kind} ${name}` && (object.metadata.namespace || test.namespace) === namespace,
  );
  if (isInManifests) return 'The manifests have it, so check the order and the delete policies of the hooks';
  const producer = objectsWithoutCrd(test.objects).find(
    (object) =>
      kind === 'Secret' &&
      /Secret|Certificate/.test(object.kind) &&
      JSON.stringify(object).includes(`"${name}"`),
  );
  const reason = producer ? `${titleOf(producer)} creates it only if its operator is installed. ` : '';
  const step = test.isDerived
    ? "add it to the application, or pass it to 'kubelab test' with --manifests FILE"
    : "add it to the scenario's manifests";
  return `${reason}Define the ${kind} in a file, and ${step}`;
}

async function findStorageNeed(session: Session, pvc: KubeObject): Promise<Need | undefined> {
  if (valueAt(pvc, 'status', 'phase') === 'Bound') return undefined;
  const classOf = ({ metadata, spec }: KubeObject): string =>
    String(
      metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ??
        valueAt(spec, 'storageClassName') ??
        '',
    );
  const volumeNeed = (reason: string): Need => ({
    kind: 'PersistentVolume',
    name: '',
    text: `a volume for PVC ${pvc.metadata.name}, but ${reason}`,
  });
  const name = classOf(pvc);
  const volumeName = valueAt(pvc, 'spec', 'volumeName');
  const { items: volumes } = await session.api.for(kindNamed('PersistentVolume')).list();
  if (volumes.some((volume) => (volumeName ? volume.metadata.name === volumeName : classOf(volume) === name)))
    return undefined;
  if (volumeName)
    return volumeNeed(`PersistentVolume ${volumeName} does not exist. Add it, or remove volumeName`);
  if (name === '')
    return volumeNeed('it has no StorageClass. Set storageClassName, or add a PersistentVolume');
  const remedy = `Add 'storage: { classes: { ${name}: disk } }' to the scenario`;
  const storageClass = await read(session, { kind: 'StorageClass', name }, undefined);
  if (storageClass === undefined)
    return { kind: 'StorageClass', name, text: `StorageClass ${name}, which does not exist. ${remedy}` };
  const provisioner = String(storageClass.provisioner);
  if ([diskDriver, localProvisioner].includes(provisioner)) return undefined;
  const driver = await read(session, { kind: 'CSIDriver', name: provisioner }, undefined);
  return driver
    ? undefined
    : volumeNeed(`nothing provisions StorageClass ${name} (${provisioner}). ${remedy}`);
}

/** Whether a current or future pod has the permission to provide the object. A migration Job has none. */
async function mayBeProvided(session: Session, need: Need, namespace: string | undefined): Promise<boolean> {
  const { api, test } = session;
  // The operator of a CRD that the cluster already had may run outside the cluster.
  for (const object of objectsWithoutCrd(test.objects)) {
    if (await resolveKind(api, object).catch(ignoreNotFound)) return true;
  }
  const pods = (await api.for<Pod>(podKind).list()).items
    .filter((pod) => !isFinished(pod))
    .map((pod) => ({ ...pod, apiVersion: 'v1', kind: 'Pod' }));
  const accounts = [...pods, ...(await readUnfinished(session, test.objects))].map(
    (object) => `${object.metadata.namespace}:${serviceAccountOf(object)}`,
  );
  const { group, resource, namespaced } = kindNamed(need.kind);
  const target = { group, resource, name: need.name, ...(namespaced && { namespace }) };
  for (const account of new Set(accounts)) {
    for (const verb of need.key === undefined ? ['create'] : ['create', 'patch', 'update']) {
      if (await isAllowed(session, account, { verb, ...target })) return true;
    }
  }
  return false;
}

/** `account` is a ServiceAccount, as `NAMESPACE:NAME`. */
async function isAllowed({ api }: Session, account: string, resourceAttributes: object): Promise<boolean> {
  const groups = [
    'system:authenticated',
    'system:serviceaccounts',
    `system:serviceaccounts:${account.split(':')[0]}`,
  ];
  const review = await api.for(kindNamed('SubjectAccessReview')).create({
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    metadata: { name: '' },
    spec: { user: `system:serviceaccount:${account}`, groups, resourceAttributes },
  });
  return valueAt(review, 'status', 'allowed') === true;
}

function read(
  { api, test }: Session,
  { kind, name }: Reference,
  namespace: string | undefined,
): Promise<KubeObject | undefined> {
  const info = kindNamed(kind);
  return api
    .for(info)
    .get(info.namespaced ? namespace || test.namespace : undefined, name)
    .catch(ignoreNotFound);
}

function kindNamed(kind: string): KindInfo {
  const info = findResourceByName(kind) ?? reviewKinds.find((review) => review.kind === kind);
  if (info === undefined) throw new Error(`expected ${kind} to be a built-in kind`);
  return info;
}
