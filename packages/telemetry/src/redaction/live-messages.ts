// Redacts the API objects in messages between components, before a user who inspects live traffic sees them.

import { isRecord, valueAt } from '@kubelab/world/helpers';
import { resemblesCredential } from './credentials.js';
import { classifyField, type FieldPath, isShownAnnotation } from './field-classes.js';

export const hiddenPlaceholder = '(hidden)';
const changedPlaceholder = '(hidden, new value)';
/** Longer texts and deeper fields are hidden without being inspected, which bounds the work. */
const textLengthMax = 500;
const depthMax = 20;

export interface Resource {
  /** '' for the core group. */
  readonly group: string;
  readonly resource: string;
}

/**
 * Only these resources show their values. All others show only field names and the object's identity. This
 * applies to Secrets, TokenReviews, CertificateSigningRequests, custom resources, and any resource that is
 * added later.
 */
const visibleResources = new Map(
  Object.entries({
    '': `bindings configmaps endpoints events limitranges namespaces nodes persistentvolumeclaims
      persistentvolumes pods podtemplates replicationcontrollers resourcequotas serviceaccounts services`,
    apps: 'daemonsets deployments replicasets statefulsets',
    autoscaling: 'horizontalpodautoscalers',
    batch: 'cronjobs jobs',
    'coordination.k8s.io': 'leases',
    'discovery.k8s.io': 'endpointslices',
    'events.k8s.io': 'events',
    'metrics.k8s.io': 'nodes pods',
    'networking.k8s.io': 'ingressclasses ingresses ipaddresses networkpolicies servicecidrs',
    policy: 'poddisruptionbudgets',
    'rbac.authorization.k8s.io': 'clusterrolebindings clusterroles rolebindings roles',
    'scheduling.k8s.io': 'priorityclasses',
    'storage.k8s.io': 'csinodes storageclasses',
  }).map(([group, resourceNames]) => [group, resourceNames.split(/\s+/)]),
);

const proxiedPathPattern = /(\/(?:pods|services|nodes)\/[^/]+\/proxy\/).+/;
const identityPaths =
  /^(items\.\d+\.)?(apiVersion|kind|metadata\.(name|namespace|uid|resourceVersion|creationTimestamp))$/;
/**
 * A `message` is shown only if its reason is listed here. Other messages may quote a container's output, a
 * probe's response or a refused value.
 */
const harmlessReasons =
  /^(Scheduled|FailedScheduling|Unschedulable|ScalingReplicaSet|Successful(Create|Delete)|Kubelet\w+)$/;

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns a copy of an object, a list or a patch without the values that may be secret, and without
 * managedFields. If `previousObject` is given, hidden values that differ from that earlier state are marked
 * as new.
 */
export function withoutSecrets(
  { group, resource }: Resource,
  object: unknown,
  previousObject?: unknown,
): unknown {
  const copyRedacted = (value: unknown, path: FieldPath, parent: Fields, showsValues: boolean): unknown => {
    if (path.length > depthMax || value instanceof Uint8Array) return hiddenPlaceholder;
    if (Array.isArray(value))
      return value.map((item, index) => copyRedacted(item, [...path, String(index)], parent, showsValues));
    if (isRecord(value)) {
      // A Secret may be sent to the wrong path, or be wrapped in another object.
      const stillShowsValues = showsValues && !(value.kind === 'Secret' && 'data' in value);
      const fieldNames = Object.keys(value).filter((name) => name !== 'managedFields');
      return Object.fromEntries(
        fieldNames.map((name) => [name, copyRedacted(value[name], [...path, name], value, stillShowsValues)]),
      );
    }
    if (value === null || value === undefined) return value;
    if (showsValues ? isHarmless(value, path, parent) : identityPaths.test(path.join('.')))
      return typeof value === 'bigint' ? String(value) : value;
    return (valueAt(previousObject, ...path) ?? value) === value ? hiddenPlaceholder : changedPlaceholder;
  };
  const isTableOfEvents = resource === 'events' && valueAt(object, 'kind') === 'Table';
  const showsValues = visibleResources.get(group)?.includes(resource) === true && !isTableOfEvents;
  if (!Array.isArray(object)) return copyRedacted(object, [], {}, showsValues);
  // In a JSON patch (RFC 6902), the place of a value is in `path`.
  return object.map((operation: unknown) => {
    if (!isRecord(operation) || typeof operation.path !== 'string' || !operation.path.startsWith('/'))
      return hiddenPlaceholder;
    return {
      op: String(operation.op),
      path: operation.path,
      value: copyRedacted(operation.value, operation.path.split('/').slice(1), {}, showsValues),
    };
  });
}

function isHarmless(value: unknown, path: FieldPath, parent: Fields): boolean {
  const name = path.at(-1) ?? '';
  const text = String(value);
  if (text.length > textLengthMax || resemblesCredential(text)) return false;
  switch (classifyField(path)) {
    case 'freeText':
      return isShownAnnotation(name);
    case 'variable':
    case 'setting':
      return false;
    case 'message':
      return harmlessReasons.test(String(parent.reason));
    case 'structure':
      return typeof value === 'boolean' || !/(password|secret|token)$/i.test(name);
  }
}

/** The path below `proxy` belongs to an application. */
export function withoutProxiedPath(text: string): string {
  return text.replace(proxiedPathPattern, `$1${hiddenPlaceholder}`);
}
