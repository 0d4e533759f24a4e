// Manifest builders for comparison scenarios.

export const zoneLabel = 'topology.kubernetes.io/zone';
export const hostLabel = 'kubernetes.io/hostname';

/** A name, or the whole metadata. */
type NameOrMetadata = string | { readonly name: string; readonly [field: string]: unknown };

export function makeManifest(
  apiVersion: string,
  kind: string,
  nameOrMetadata: NameOrMetadata,
  fields: object = {},
) {
  return {
    apiVersion,
    kind,
    metadata: typeof nameOrMetadata === 'string' ? { name: nameOrMetadata } : nameOrMetadata,
    ...fields,
  };
}

export const appMetadata = (name: string, app = 'web') => ({ name, labels: { app } });

/** Returns a partial pod spec with a single container. */
export const withContainer = (fields: object) => ({
  containers: [{ name: 'main', image: 'web', ...fields }],
});

export const withRequests = (requests: object) => withContainer({ resources: { requests } });

export const makePod = (nameOrMetadata: NameOrMetadata, spec: object = {}) =>
  makeManifest('v1', 'Pod', nameOrMetadata, { spec: { ...withContainer({}), ...spec } });

export const makeService = (nameOrMetadata: NameOrMetadata, spec: object = {}) =>
  makeManifest('v1', 'Service', nameOrMetadata, {
    spec: { selector: { app: 'web' }, ports: [{ port: 80 }], ...spec },
  });

export const withPvcVolumes = (...claimNames: string[]) => ({
  volumes: claimNames.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
});

export const storageRequest = (storage: string) => ({ resources: { requests: { storage } } });

/**
 * Returns factories for objects that belong to one storage class. PV names are prefixed with the class name.
 */
export function storageFactories(storageClassName: string) {
  const driver = `${storageClassName}.example.com`;
  const commonSpec = { storageClassName, accessModes: ['ReadWriteOnce'] };
  return {
    driver,
    makeStorageClass: (fields: object = {}) =>
      makeManifest('storage.k8s.io/v1', 'StorageClass', storageClassName, { provisioner: driver, ...fields }),
    makePvc: (nameOrMetadata: NameOrMetadata, spec: object = {}) =>
      makeManifest('v1', 'PersistentVolumeClaim', nameOrMetadata, {
        spec: { ...commonSpec, ...storageRequest('1Gi'), ...spec },
      }),
    makePv: (name: string, spec: object = {}, metadata: object = {}) => {
      const defaults = { ...commonSpec, capacity: { storage: '1Gi' }, csi: { driver, volumeHandle: name } };
      const nameOrMetadata = { name: `${storageClassName}-${name}`, ...metadata };
      return makeManifest('v1', 'PersistentVolume', nameOrMetadata, { spec: { ...defaults, ...spec } });
    },
  };
}

export const selectorIn = (key: string, ...values: string[]) => ({
  matchExpressions: [{ key, operator: 'In', values }],
});

export const inZone = (zone: string) => ({ metadata: { labels: { [zoneLabel]: zone } } });

/** Returns a Node patch that sets the capacity and the allocatable resources. */
export const withCapacity = (resources: object) => ({
  status: { capacity: resources, allocatable: resources },
});
