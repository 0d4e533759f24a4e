/** The transformers of kustomize. They change objects in place. */
import { deepEqual, findKind, isObject, type JsonObject, jsonText, type KubeObject } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import { UnsupportedUsageError } from '../contract.js';

type ResourceId = Readonly<Record<'name' | 'namespace', string>>;

export interface Resource {
  object: KubeObject;
  /** The earlier names, by which an overlay may still refer to the object. */
  readonly previousIds: ResourceId[];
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
  Secret: /\.((secret|envFrom\.secretRef|secretKeyRef|imagePullSecrets)\.name|(secret|tls)\.secretName)$/,
  Service: /\.(serviceName|service\.name)$/,
  ServiceAccount: /\.serviceAccountName$/,
  PersistentVolumeClaim: /\.claimName$/,
};

/** A custom kind, such as Knative's Service, can have the name of a built-in one. */
const isSupported = (object: KubeObject) =>
  supportedKinds.includes(object.kind) && schemaOf(object) !== undefined;

export function requireSupportedKinds(resources: readonly Resource[], field: string): void {
  const unsupportedResource = resources.find(({ object }) => !isSupported(object));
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

export function idOf({ metadata }: KubeObject): ResourceId {
  return { name: metadata.name, namespace: metadata.namespace || 'default' };
}

export function hasId({ object, previousIds }: Resource, { name, namespace }: ResourceId): boolean {
  return [idOf(object), ...previousIds].some((id) => id.name === name && id.namespace === namespace);
}

export function rename({ object, previousIds }: Resource, name: string): void {
  previousIds.push(idOf(object));
  object.metadata.name = name;
}

export function updateNameReferences(resources: readonly Resource[]): void {
  for (const { object } of resources) {
    if (!isSupported(object)) {
      requireNoStaleNames({ ...object, metadata: undefined }, object, resources);
      continue;
    }
    if (object.kind === 'Ingress') requireNoStaleNames(object.metadata.annotations, object, resources);
    const scaledKind = String(valueAt(object, 'spec', 'scaleTargetRef', 'kind'));
    const pathsByKind = { ...referencePathsByKind, [scaledKind]: /\.scaleTargetRef\.name$/ };
    for (const [kind, pathPattern] of Object.entries(pathsByKind)) {
      const candidates = resources.filter(
        (other) => other.object.kind === kind && idOf(other.object).namespace === idOf(object).namespace,
      );
      rewriteStrings(object, pathPattern, (name) => {
        const matches = candidates.filter(({ previousIds }) => previousIds.some((id) => id.name === name));
        if (matches.length > 1) throw new UnsupportedUsageError(`an ambiguous reference to ${kind} ${name}`);
        return matches[0]?.object.metadata.name ?? name;
      });
    }
  }
}

/** Refuses fields that mention a renamed or moved object, because kustomize may or may not update them. */
function requireNoStaleNames(fields: unknown, owner: KubeObject, resources: readonly Resource[]): void {
  const text = jsonText(fields ?? {});
  for (const { object, previousIds } of resources.filter((other) => other.object !== owner)) {
    const stale = previousIds.find((id) => !deepEqual(id, idOf(object)) && text.includes(`"${id.name}"`));
    if (stale !== undefined)
      throw new UnsupportedUsageError(
        `a ${owner.kind} that may refer to the renamed ${object.kind} ${stale.name}`,
      );
  }
}

export function setImage(object: KubeObject, { name, newName, newTag, digest }: JsonObject): void {
  rewriteStrings(object, /\.(initC|c)ontainers\.image$/, (image) => {
    const tagAndDigest = /(:[\w.{}-]*)?(@sha256:[\w.{}-]*)?$/.exec(image)?.[0] ?? '';
    if (image !== `${name}${tagAndDigest}`) return image;
    return `${newName || name}${`${newTag ? `:${newTag}` : ''}${digest ? `@${digest}` : ''}` || tagAndDigest}`;
  });
}

/** Merges `pairs` into the map at a dotted path, and creates any missing maps along the path. */
export function mergeAt(object: JsonObject, path: string, pairs: unknown): void {
  if (Object.keys(pairs ?? {}).length === 0) return;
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
  if (includeSelectors && object.kind.endsWith('Job') && jsonText(object).includes('"matchLabels"'))
    throw new UnsupportedUsageError('labels for a Job with a selector');
  for (const prefix of ['', ...(appliesToTemplates ? templatePathsOf(object) : [])])
    mergeAt(object, `${prefix}metadata.labels`, pairs);
  if (includeSelectors && object.kind === 'Service') mergeAt(object, 'spec.selector', pairs);
  const isPdbWithMatchLabels =
    object.kind === 'PodDisruptionBudget' && isObject(valueAt(object, 'spec', 'selector', 'matchLabels'));
  if (includeSelectors && (workloadKinds.includes(object.kind) || isPdbWithMatchLabels))
    mergeAt(object, 'spec.selector.matchLabels', pairs);
}
