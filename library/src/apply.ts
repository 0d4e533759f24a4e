import {
  ApiError,
  type CustomResourceDefinition,
  crdKind,
  findKind,
  type KindInfo,
  type KubeObject,
  serviceAccountKind,
} from '@kubelab/api';
import { applyManifest, type Client, findCustomKind, isNotFound } from '@kubelab/client';
import { ManifestError } from './errors.js';
import { isCrd, type SourcedObject } from './manifest-files.js';

const fieldManager = 'kubelab';

/** What `applyAll` needs from a running cluster. */
export interface ApplyContext {
  readonly client: Client;
  /** Resolves when the condition is true. Rejects after the cluster's time limit. */
  readonly until: (description: string, condition: () => Promise<boolean>) => Promise<void>;
  /** Whether a controller creates the default service account of each new namespace, which pods need. */
  readonly createsServiceAccounts: boolean;
}

/**
 * Applies the objects in order with server-side apply. After a CRD, waits until it is served. After a
 * Namespace, waits until it accepts pods. Throws ManifestError for the first object that the API refuses.
 */
export async function applyAll(applyContext: ApplyContext, objects: readonly SourcedObject[]): Promise<void> {
  for (const { object, file } of objects) {
    try {
      await applyObject(applyContext, object);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const { code, reason, message } = error;
      throw new ManifestError({ file, object: nameOf(object), code, reason }, message);
    }
  }
}

async function applyObject(applyContext: ApplyContext, object: KubeObject): Promise<void> {
  const { client, until, createsServiceAccounts } = applyContext;
  const kind = await resolveKind(client, object);
  const { name, namespace = 'default' } = object.metadata;
  const objectKey = { name, namespace: kind.namespaced ? namespace : undefined };
  await applyManifest(client.for(kind), objectKey, object, { fieldManager });
  if (isCrd(object)) await until(`the definition ${name} is served`, () => isCrdEstablished(client, name));
  if (kind.kind === 'Namespace' && createsServiceAccounts)
    await until(`the namespace ${name} has its service account`, () =>
      hasDefaultServiceAccount(client, name),
    );
}

/**
 * Finds the kind of an object. Throws ApiError 404 if it is neither built in nor defined
 * by a CustomResourceDefinition.
 */
export async function resolveKind(client: Client, { apiVersion, kind }: KubeObject): Promise<KindInfo> {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const matches = (info: KindInfo) => info.group === group && info.version === version && info.kind === kind;
  const kindInfo = findKind({ group, version, kind }) ?? (await findCustomKind(client, matches));
  if (kindInfo !== undefined) return kindInfo;
  throw new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    code: 404,
    reason: 'NotFound',
    message: `no matches for kind "${kind}" in version "${apiVersion}"; install its CRD first`,
  });
}

async function isCrdEstablished(client: Client, name: string): Promise<boolean> {
  const { status } = await client.for<CustomResourceDefinition>(crdKind).get(undefined, name);
  return (
    status?.conditions?.some(
      (condition) => condition.type === 'Established' && condition.status === 'True',
    ) === true
  );
}

export async function hasDefaultServiceAccount(client: Client, namespace: string): Promise<boolean> {
  try {
    await client.for(serviceAccountKind).get(namespace, 'default');
    return true;
  } catch (error) {
    if (isNotFound(error)) return false;
    throw error;
  }
}

/** Formats an object's name as kubectl does: `deployments.apps "web"`. */
function nameOf({ apiVersion, kind, metadata }: KubeObject): string {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const resource = findKind({ group, version, kind })?.resource ?? kind;
  return `${group === '' ? resource : `${resource}.${group}`} "${metadata.name}"`;
}
