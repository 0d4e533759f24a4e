/**
 * Lists the fields whose values `trace`, `why` and incident reports may show when they describe a change.
 * Any other field, including one that is added later, is only named. No rule guesses whether a value is
 * secret.
 */
import { isRecord } from '@kubelab/world/helpers';
import { redactText } from './credentials.js';
import { classifyField, type FieldPath, isShownAnnotation } from './field-classes.js';

const setOf = (names: string): ReadonlySet<string> => new Set(names.split(/\s+/));

/** The fields through which a path may lead to a shown field. */
const parentFields = setOf(`metadata spec status template jobTemplate volumeClaimTemplates
  containers initContainers ephemeralContainers env httpHeaders volumes projected sources ephemeral
  volumeClaimTemplate livenessProbe readinessProbe startupProbe lifecycle preStop postStart httpGet tcpSocket
  grpc containerStatuses initContainerStatuses ephemeralContainerStatuses state lastState running waiting
  terminated conditions rules http paths tls webhooks clientConfig csi local hostPath nfs image`);

/** Names, references, addresses, times, quantities and choices. Everything below such a field is shown. */
const shownFields = setOf(`apiVersion kind name generateName namespace uid labels finalizers ownerReferences
  creationTimestamp deletionTimestamp type phase reason
  selector podSelector namespaceSelector objectSelector nodeSelector nodeName nominatedNodeName affinity
  nodeAffinity tolerations taints topologySpreadConstraints schedulerName schedulingGates priorityClassName
  preemptionPolicy runtimeClassName serviceAccount serviceAccountName restartPolicy dnsPolicy dnsConfig
  hostname subdomain hostAliases readinessGates securityContext imagePullPolicy imagePullSecrets imageID
  containerID reference workingDir terminationMessagePath terminationMessagePolicy resources resizePolicy
  allocatedResources overhead qosClass valueFrom envFrom volumeMounts volumeDevices configMap secret
  persistentVolumeClaim emptyDir downwardAPI serviceAccountToken path pathType host hosts scheme
  startTime startedAt finishedAt completionTime lastScheduleTime lastSuccessfulTime
  strategy updateStrategy podManagementPolicy serviceName persistentVolumeClaimRetentionPolicy
  currentRevision updateRevision schedule timeZone concurrencyPolicy completionMode completedIndexes
  failedIndexes podFailurePolicy podReplacementPolicy uncountedTerminatedPods active minAvailable
  maxUnavailable unhealthyPodEvictionPolicy disruptedPods scaleTargetRef metrics currentMetrics behavior
  port ports protocol podIP podIPs hostIP hostIPs podCIDR podCIDRs clusterIP clusterIPs externalIPs
  externalName ipFamilies ipFamilyPolicy sessionAffinity externalTrafficPolicy internalTrafficPolicy
  trafficDistribution loadBalancer loadBalancerClass loadBalancerIP loadBalancerSourceRanges addresses
  addressType endpoints subsets ingress egress policyTypes ingressClassName backend defaultBackend secretName
  service controller gatewayClassName parentRefs backendRefs hostnames
  resourceClaims resourceClaimStatuses volumeAttributesClassName allowedTopologies
  accessModes storageClassName volumeName volumeMode volumeBindingMode claimRef dataSource dataSourceRef
  persistentVolumeReclaimPolicy reclaimPolicy provisioner driver capacity allocatable nodeInfo
  volumesAttached volumesInUse hard used scopes limits holderIdentity acquireTime renewTime
  roleRef subjects apiGroups apiVersions verbs resourceNames operations scope failurePolicy matchPolicy
  reinvocationPolicy sideEffects policyName validationActions matchResources matchConstraints`);

/** The fields of a custom resource can mean anything, so only these conventional ones are shown. */
const shownCustomPaths = /^(metadata\..*|spec\.image|status\.(phase|conditions\.(type|status|reason)))$/;
const builtInVersions = /^(([a-z]+|[a-z.]+\.k8s\.io)\/)?v\w+$/;

/**
 * `path` has the names of fields and the keys of maps, but no list positions. A map or a list is shown only
 * if all of its values are. `apiVersion` is that of the object, and may be left out for a built-in kind.
 */
export function isShownValue(path: FieldPath, value: unknown, apiVersion: unknown = 'v1'): boolean {
  if (value === undefined || value === null) return true;
  if (Array.isArray(value)) return value.every((item) => isShownValue(path, item, apiVersion));
  if (isRecord(value))
    return Object.entries(value).every(([key, item]) => isShownValue([...path, key], item, apiVersion));
  if (typeof value !== 'string') return classifyField(path) === 'structure';
  if (!builtInVersions.test(String(apiVersion)) && !shownCustomPaths.test(path.join('.'))) return false;
  // The path of a probe may have a query.
  return isShownField(path) && !value.includes('?') && redactText(value) === value;
}

function isShownField(path: FieldPath): boolean {
  const position = path.findIndex((name) => !parentFields.has(name));
  // `image` and a condition's `status` are also parents elsewhere.
  if (position === -1) return /^(image|status)$/.test(path.at(-1) ?? '');
  const [name = '', key = ''] = path.slice(position);
  if (name === 'annotations') return isShownAnnotation(key);
  return shownFields.has(name) && classifyField(path.slice(position)) === 'structure';
}

/** Whether two states of a field are lists of arguments that can be compared position by position. */
export function areParallelArguments(path: FieldPath, before: unknown, after: unknown): boolean {
  return (
    /^(args|command)$/.test(path.at(-1) ?? '') &&
    Array.isArray(before) &&
    Array.isArray(after) &&
    before.length === after.length
  );
}
