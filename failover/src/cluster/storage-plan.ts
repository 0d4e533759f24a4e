import { type KubeObject, localProvisioner, type StorageClass } from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { isRecord, listOf, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest, VolumeType } from '../contract.js';
import { builtInKind } from '../file/manifests.js';
import { classAnnotation, defaultAnnotation, isDefaultClass } from './default-class.js';

const defaultClass = 'kubelab-test-default';
const builtInProvisioners = [diskDriver, localProvisioner, 'kubernetes.io/no-provisioner'];
/**
 * Matches provisioners whose volumes are tied to one node in production. They are replaced with local
 * volumes.
 */
const nodeLocalProvisioners = /local|hostpath|lvm|zfs/i;

interface PvcRequest {
  /** Undefined: the default class. */
  readonly className: string | undefined;
  /** Whether the PVC requests ReadWriteMany or ReadOnlyMany. */
  readonly isShared: boolean;
}

export interface StoragePlan {
  /** The StorageClasses to create. They replace the classes of the same names in the manifests. */
  readonly classes: readonly StorageClass[];
  /** Classes used by ReadWriteMany or ReadOnlyMany PVCs, which kubelab's single-node disks cannot serve. */
  readonly sharedClasses: readonly string[];
  /** The class for the test's PVCs that name none. It is the default class only in a temporary cluster. */
  readonly defaultName: string;
}

export const isStorageClass = (object: KubeObject): object is KubeObject & StorageClass =>
  builtInKind(object)?.kind === 'StorageClass';

/**
 * Decides which StorageClasses a failover test creates in place of the application's production classes.
 * `existingObjects` has the cluster's StorageClasses, CSIDrivers and unclaimed PersistentVolumes.
 */
export function planStorage(
  { objects, storage }: Pick<FailoverTest, 'objects' | 'storage'>,
  existingObjects: readonly KubeObject[],
  { nodesShareFiles, isTemporary }: Record<'nodesShareFiles' | 'isTemporary', boolean>,
): StoragePlan {
  const allObjects = [...objects, ...existingObjects];
  const manifestClasses = objects.filter(isStorageClass);
  const defaultName = manifestClasses.find(isDefaultClass)?.metadata.name ?? defaultClass;
  const claims = objects.flatMap(pvcRequestsOf);
  const typeByClass = new Map(Object.entries(storage?.classes ?? {}));
  if (storage?.default !== undefined) typeByClass.set(defaultName, storage.default);
  const classNames = new Set([
    ...claims.map(({ className }) => className ?? defaultName),
    ...manifestClasses.map(({ metadata }) => metadata.name),
    // An operator may create PVCs.
    ...(isTemporary && objects.some((object) => builtInKind(object) === undefined) ? [defaultName] : []),
  ]);
  const sharedClasses: string[] = [];
  for (const name of classNames) {
    if (name === '' || typeByClass.has(name) || hasStaticVolume(name, allObjects)) continue;
    const hasThisName = ({ metadata }: KubeObject) => metadata.name === name;
    const definition = manifestClasses.find(hasThisName);
    // `standard` is node-local in kubelab, but a disk in the clouds that use this name.
    const isReplaceable = isTemporary && name === 'standard';
    const usesExisting = !isReplaceable && existingObjects.filter(isStorageClass).some(hasThisName);
    if (definition ? canProvision(definition, allObjects) : usesExisting) continue;
    const isShared = claims.some((claim) => claim.isShared && (claim.className ?? defaultName) === name);
    if (isShared) sharedClasses.push(name);
    typeByClass.set(
      name,
      isShared || nodeLocalProvisioners.test(definition?.provisioner ?? '') ? 'local' : 'disk',
    );
  }
  return {
    classes: [...typeByClass].map(([name, type]) => {
      const isShared = nodesShareFiles && sharedClasses.includes(name);
      const declaredMode = manifestClasses.find(({ metadata }) => metadata.name === name)?.volumeBindingMode;
      // Until a PVC that waits for its first consumer is bound, all of its pods go to that consumer's node.
      const defaultMode = type === 'local' && !isShared ? 'WaitForFirstConsumer' : 'Immediate';
      return {
        ...buildStorageClass(name, type, isTemporary && name === defaultName),
        volumeBindingMode: declaredMode ?? defaultMode,
        ...(isShared && { parameters: { shared: 'true' } }),
      };
    }),
    sharedClasses,
    defaultName,
  };
}

/** Names the substitute classes whose volumes can move, although the scenario does not say that they can. */
export function describeAssumedDisks(test: Pick<FailoverTest, 'objects' | 'storage'>): string | undefined {
  if (!test.objects.some((object) => pvcRequestsOf(object).length > 0)) return undefined;
  const isChosen = ({ metadata: { name, annotations } }: StorageClass): boolean =>
    (annotations?.[defaultAnnotation] ? test.storage?.default : test.storage?.classes[name]) !== undefined;
  const names = planStorage(test, [], { nodesShareFiles: true, isTemporary: true })
    .classes.filter((item) => item.provisioner === diskDriver && !isChosen(item))
    .map(({ metadata: { name } }) =>
      name === defaultClass ? 'the default StorageClass' : `StorageClass ${name}`,
    );
  return names.length === 0
    ? undefined
    : `Volumes of ${names.join(' and ')} can move to any node. If yours are node-local, set storage in a scenario.`;
}

/** Tracking unsynced writes slows a volume down, so only a test that drops them asks for it. */
export function withVolumeParameters(
  storageClass: StorageClass,
  { isExtended, cases }: Pick<FailoverTest, 'isExtended' | 'cases'>,
): StorageClass {
  const dropsUnsynced = cases.some((row) =>
    row.name === 'steps'
      ? row.scenario.steps.some((step) => valueAt(step, 'fault', 'dropUnsynced'))
      : row.name === 'blackout',
  );
  const parameters = {
    ...storageClass.parameters,
    ...(isExtended && storageClass.provisioner === diskDriver && { likeCloud: 'true' }),
    ...(dropsUnsynced && storageClass.parameters?.shared === undefined && { powerLoss: 'true' }),
  };
  return Object.keys(parameters).length === 0 ? storageClass : { ...storageClass, parameters };
}

function hasStaticVolume(className: string, allObjects: readonly KubeObject[]): boolean {
  return allObjects.some(
    ({ kind, spec }) => kind === 'PersistentVolume' && valueAt(spec, 'storageClassName') === className,
  );
}

function canProvision({ provisioner }: StorageClass, allObjects: readonly KubeObject[]): boolean {
  return (
    builtInProvisioners.includes(provisioner) ||
    allObjects.some(({ kind, metadata }) => kind === 'CSIDriver' && metadata.name === provisioner)
  );
}

/**
 * The cluster's existing default class need not be changed, because Kubernetes uses the newest of several
 * defaults.
 */
function buildStorageClass(name: string, type: VolumeType, isDefault: boolean): StorageClass {
  return {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name, ...(isDefault && { annotations: { [defaultAnnotation]: 'true' } }) },
    ...(type === 'disk'
      ? { provisioner: diskDriver, allowVolumeExpansion: true }
      : { provisioner: localProvisioner }),
  };
}

function pvcRequestsOf(object: KubeObject): PvcRequest[] {
  if (object.kind === 'PersistentVolumeClaim') return findPvcRequests(object);
  return ['PersistentVolume', 'CustomResourceDefinition'].includes(object.kind)
    ? []
    : findPvcRequests(object.spec);
}

/** Finds PVC templates at any depth, and the class names in custom resources. */
function findPvcRequests(value: unknown): PvcRequest[] {
  if (!isRecord(value)) return listOf(value).flatMap(findPvcRequests);
  const spec = valueAt(value, 'spec', 'accessModes') ? value.spec : value;
  const modes = listOf(valueAt(spec, 'accessModes'));
  const className = [
    valueAt(value, 'metadata', 'annotations', classAnnotation),
    valueAt(spec, 'storageClassName'),
    valueAt(spec, 'storageClass'),
  ].find((name) => typeof name === 'string');
  if (className === undefined && modes.length === 0) return Object.values(value).flatMap(findPvcRequests);
  // Ignores values that are not valid object names, because a custom resource may mean an S3 storage class,
  // such as STANDARD_IA.
  if (className !== undefined && !/^([a-z0-9][-a-z0-9.]*)?$/.test(className)) return [];
  return [{ className, isShared: modes.some((mode) => String(mode).endsWith('Many')) }];
}
