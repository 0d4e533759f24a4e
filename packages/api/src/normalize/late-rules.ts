import type { KindInfo, KubeObject } from '../contract.js';
import type { PersistentVolumeClaim, PodSpec } from '../generated/types.js';
import { isObject, type JsonObject } from '../json/json.js';
import { shortType } from '../rules/index.js';
import { goType } from './go-type.js';

/** A change that Kubernetes makes to each value of a type, and that earlier kubelab releases did not make. */
interface Rule {
  readonly type: string;
  applies(value: JsonObject): boolean;
  apply(value: JsonObject): void;
}

/** Kubernetes 1.34 drops these fields, because their feature gates are off or gone. */
const disabledFields: Readonly<Record<string, string>> = {
  'apps.v1.DeploymentStatus': 'terminatingReplicas',
  'apps.v1.ReplicaSetStatus': 'terminatingReplicas',
  'coordination.v1.LeaseSpec': 'preferredHolder strategy',
  'core.v1.ContainerStatus': 'allocatedResourcesStatus',
  'core.v1.EnvVarSource': 'fileKeyRef',
  'core.v1.Lifecycle': 'stopSignal',
  'core.v1.NodeSpec': 'configSource',
  'core.v1.NodeStatus': 'config',
  'core.v1.PodStatus': 'extendedResourceClaimStatus',

  'core.v1.VolumeProjection': 'clusterTrustBundle podCertificate',
  'discovery.v1.Endpoint': 'deprecatedTopology',
  'resource.v1.AllocatedDeviceStatus': 'shareID',
  'resource.v1.AllocationResult': 'allocationTimestamp',
  'resource.v1.Device':
    'allNodes allowMultipleAllocations bindingConditions bindingFailureConditions bindsToNode consumesCounters nodeName nodeSelector taints',
  'resource.v1.DeviceCapacity': 'requestPolicy',
  'resource.v1.DeviceClassSpec': 'extendedResourceName',

  'resource.v1.DeviceRequestAllocationResult':
    'bindingConditions bindingFailureConditions consumedCapacity shareID',
  'resource.v1.DeviceSubRequest': 'capacity',
  'resource.v1.ExactDeviceRequest': 'capacity',
  'resource.v1.ResourceSliceSpec': 'perDeviceNodeSelection sharedCounters',
  'storage.v1.CSIDriverSpec': 'nodeAllocatableUpdatePeriodSeconds',
  'storage.v1.VolumeError': 'errorCode',
};

function dropping(type: string, name: string): Rule {
  return { type, applies: (value) => value[name] !== undefined, apply: (value) => delete value[name] };
}

function dropImageVolumes(spec: Partial<PodSpec>): void {
  const { volumes = [], containers = [], initContainers = [] } = spec;
  const names = new Set(volumes.filter(({ image }) => image).map(({ name }) => name));
  spec.volumes = volumes.filter(({ image }) => !image);
  for (const container of [...initContainers, ...containers])
    container.volumeMounts = (container.volumeMounts ?? []).filter(({ name }) => !names.has(name));
}

const rules: readonly Rule[] = [
  ...Object.entries(disabledFields).flatMap(([type, names]) =>
    names.split(' ').map((name) => dropping(type, name)),
  ),
  {
    type: 'core.v1.ObjectFieldSelector',
    applies: ({ apiVersion }) => apiVersion === undefined,
    apply: (selector) => Object.assign(selector, { apiVersion: 'v1' }),
  },
  {
    type: 'core.v1.PodSpec',
    applies: ({ volumes }: Partial<PodSpec>) => volumes?.some(({ image }) => image) === true,
    apply: dropImageVolumes,
  },
  {
    type: 'core.v1.PersistentVolumeClaim',
    applies: ({ apiVersion, kind, status }: Partial<PersistentVolumeClaim>) =>
      apiVersion !== 'v1' || kind !== 'PersistentVolumeClaim' || !status?.phase,
    apply: (claim: Partial<PersistentVolumeClaim>) =>
      Object.assign(claim, {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        status: { phase: 'Pending', ...claim.status },
      }),
  },
  {
    type: 'core.v1.PodSpec',
    applies: (spec) => spec.serviceAccount !== spec.serviceAccountName,
    apply: (spec) => Object.assign(spec, { serviceAccount: spec.serviceAccountName }),
  },
];

/**
 * Drops disabled fields and adds some defaults, in place. A rule that would also change `old` is left out,
 * because it would start a rollout or change an immutable field. A Deployment's ReplicaSet keeps its spec,
 * because its template must be equal to its owner's.
 */
export function applyLateRules(kind: KindInfo, object: KubeObject, old?: KubeObject): void {
  if (kind.custom !== undefined) return;
  const isCopy =
    kind.kind === 'ReplicaSet' &&
    object.metadata.ownerReferences?.some((owner) => owner.kind === 'Deployment');
  const plan = planOf(kind.schema);
  const found = matches(
    plan,
    isCopy || object.spec === old?.spec ? { ...object, spec: undefined } : object,
    [],
  );
  if (found.length === 0) return;
  const rulesToSkip = new Set(matches(plan, old, []).map(([rule]) => rule));
  for (const [rule, value] of found) if (!rulesToSkip.has(rule)) rule.apply(value);
}

/** The rules of a type, and its fields that lead to further rules. */
interface Plan {
  readonly rules: readonly Rule[];
  readonly fields: { readonly name: string; readonly isMap: boolean; readonly plan: Plan }[];
}

const plans = new Map<string, Plan>();

function planOf(typeName: string): Plan {
  const known = plans.get(typeName);
  if (known !== undefined) return known;
  const own: Plan = { rules: rules.filter(({ type }) => type === shortType(typeName)), fields: [] };
  plans.set(typeName, own);
  for (const { name, type, inner } of goType(typeName).fields.values()) {
    const plan = inner === undefined ? undefined : planOf(inner);
    if (plan !== undefined && plan.rules.length + plan.fields.length > 0)
      own.fields.push({ name, isMap: type.is === 'map', plan });
  }
  return own;
}

type Match = readonly [Rule, JsonObject];

/** Adds to `found`, and returns it. */
function matches(plan: Plan, value: unknown, found: Match[]): Match[] {
  if (Array.isArray(value)) for (const item of value) matches(plan, item, found);
  if (!isObject(value)) return found;
  for (const rule of plan.rules) if (rule.applies(value)) found.push([rule, value]);
  for (const field of plan.fields) {
    const inner = value[field.name];
    matches(field.plan, field.isMap && isObject(inner) ? Object.values(inner) : inner, found);
  }
  return found;
}
