/** The transformers of kustomize. They change objects in place. */
import { findKind, isObject, type JsonObject, jsonText, type KubeObject } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import { UnsupportedUsageError } from '../contract.js';

export interface Resource {
  object: KubeObject;
  /** The earlier names, by which an overlay may still refer to the object. */
  readonly previousNames: string[];
  needsHashSuffix?: boolean;
}

const workloadKinds = ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet'];
/**
 * The kinds that these transformers handle. Other kinds are rejected, because they may have selectors or
 * references that kustomize rewrites and this code does not.
 */
const supportedKinds = [
  ...workloadKinds,
  ...'Pod Job CronJob Service ConfigMap Secret ServiceAccount PersistentVolumeClaim Namespace'.split(' '),
  ...'Ingress HorizontalPodAutoscaler PodDisruptionBudget ResourceQuota LimitRange'.split(' '),
];
/** For each kind, matches the field paths that refer to such an object by name. */
const referencePathsByKind: Readonly<Record<string, RegExp>> = {
  ConfigMap: /\.configMap(Ref|KeyRef)?\.name$/,
  Secret: /\.((secret(Ref|KeyRef)?|imagePullSecrets)\.name|secretName)$/,
  Service: /\.(serviceName|service\.name)$/,
  ServiceAccount: /\.serviceAccountName$/,
  PersistentVolumeClaim: /\.claimName$/,
  Deployment: /\.scaleTargetRef\.name$/,
  StatefulSet: /\.scaleTargetRef\.name$/,
};

export function requireSupportedKinds(resources: readonly Resource[], field: string): void {
  const unsupportedResource = resources.find(({ object }) => !supportedKinds.includes(object.kind));
  if (unsupportedResource !== undefined)
    throw new UnsupportedUsageError(`${field} in a kustomization with a ${unsupportedResource.object.kind}`);
}

export function schemaOf({ apiVersion, kind }: KubeObject): string | undefined {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return findKind({ group, version, kind })?.schema;
}

/** Replaces each string value whose field path matches. Paths are like `.spec.containers.image`. */
function rewriteStrings(
  value: unknown,
  pathPattern: RegExp,
  change: (text: string) => string,
  path = '',
): void {
  if (Array.isArray(value)) for (const item of value) rewriteStrings(item, pathPattern, change, path);
  if (!isObject(value)) return;
  for (const [key, child] of Object.entries(value))
    if (typeof child === 'string' && pathPattern.test(`${path}.${key}`)) value[key] = change(child);
    else if (key !== 'metadata' && key !== 'data')
      rewriteStrings(child, pathPattern, change, `${path}.${key}`);
}

export function rename({ object: { metadata }, previousNames }: Resource, name: string): void {
  previousNames.push(metadata.name);
  metadata.name = name;
}

export function updateNameReferences(resources: readonly Resource[]): void {
  const namespaceOf = ({ metadata }: KubeObject) => metadata.namespace ?? 'default';
  for (const { object } of resources)
    for (const [kind, pathPattern] of Object.entries(referencePathsByKind)) {
      const candidates = resources.filter(
        (candidate) =>
          candidate.object.kind === kind && namespaceOf(candidate.object) === namespaceOf(object),
      );
      rewriteStrings(
        object,
        pathPattern,
        (name) =>
          candidates.find(({ previousNames }) => previousNames.includes(name))?.object.metadata.name ?? name,
      );
    }
}

export function setImage(object: KubeObject, { name, newName = name, newTag, digest }: JsonObject): void {
  rewriteStrings(object, /\.(initC|c)ontainers\.image$/, (image) => {
    const tagAndDigest = /(:[\w.-]+)?(@.*)?$/.exec(image)?.[0] ?? '';
    if (image !== `${name}${tagAndDigest}`) return image;
    return `${newName}${`${newTag ? `:${newTag}` : ''}${digest ? `@${digest}` : ''}` || tagAndDigest}`;
  });
}

/** Merges `pairs` into the map at a dotted path, and creates any missing maps along the path. */
export function mergeAt(object: JsonObject, path: string, pairs: unknown): void {
  const map = path.split('.').reduce((parent, key) => {
    const child = parent[key];
    const copy = isObject(child) ? { ...child } : {};
    parent[key] = copy;
    return copy;
  }, object);
  Object.assign(map, pairs);
}

export function templatePathsOf({ kind }: KubeObject): string[] {
  if (kind === 'CronJob') return ['spec.jobTemplate.', 'spec.jobTemplate.spec.template.'];
  return [...workloadKinds, 'Job'].includes(kind) ? ['spec.template.'] : [];
}

export function addLabels(
  object: KubeObject,
  { pairs, includeSelectors, includeTemplates }: JsonObject,
): void {
  const appliesToTemplates = Boolean(includeSelectors || includeTemplates);
  if (appliesToTemplates && /"(labelSelector|volumeClaimTemplates)"/.test(jsonText(object)))
    throw new UnsupportedUsageError('labels for templates that have label selectors or claims');
  for (const prefix of ['', ...(appliesToTemplates ? templatePathsOf(object) : [])])
    mergeAt(object, `${prefix}metadata.labels`, pairs);
  if (includeSelectors && object.kind === 'Service') mergeAt(object, 'spec.selector', pairs);
  const isPdbWithMatchLabels =
    object.kind === 'PodDisruptionBudget' && isObject(valueAt(object, 'spec', 'selector', 'matchLabels'));
  if (includeSelectors && (workloadKinds.includes(object.kind) || isPdbWithMatchLabels))
    mergeAt(object, 'spec.selector.matchLabels', pairs);
}
