import { type Event, eventKind, type KubeObject, qualifiedResource } from '@kubelab/api';
import type { ObjectWithKind, Session } from '../session.js';
import { describeBinding, describeRole } from './access.js';
import {
  describeEndpointSlice,
  describeEndpoints,
  describeIngressClass,
  describeIpAddress,
  describeServiceCidr,
} from './addresses.js';
import { describeAutoscaler } from './autoscaler.js';
import {
  describeConfigMap,
  describeLimitRange,
  describeNamespace,
  describePriorityClass,
  describeSecret,
  describeServiceAccount,
} from './config.js';
import { describeAny, eventLines } from './generic.js';
import { describeCronJob, describeJob } from './jobs.js';
import { alignColumns, type Lines } from './layout.js';
import { describeIngress, describeNetworkPolicy, describeService } from './network.js';
import { describeNode } from './node.js';
import { describePod } from './pod.js';
import { listRelated } from './related.js';
import { describePvc, describeQuota } from './resources.js';
import { describeSigningRequest } from './signing-request.js';
import { describeAttributesClass, describeCsiNode, describeStorageClass, describeVolume } from './storage.js';
import {
  describeDaemonSet,
  describeDeployment,
  describeDisruptionBudget,
  describeReplicaSet,
  describeReplicationController,
  describeStatefulSet,
} from './workloads.js';

interface Describer {
  /** Is called only with objects of the resource that this describer is registered for. */
  describe(object: KubeObject, session: Session): Lines | Promise<Lines>;
  readonly hasEvents: boolean;
}

/**
 * The resources that have a dedicated layout. All other resources use `describeAny`, which lists every field.
 */
const describers = new Map<string, Describer>([
  ['pods', { describe: describePod, hasEvents: true }],
  ['deployments.apps', { describe: describeDeployment, hasEvents: true }],
  ['replicasets.apps', { describe: describeReplicaSet, hasEvents: true }],
  ['daemonsets.apps', { describe: describeDaemonSet, hasEvents: true }],
  ['statefulsets.apps', { describe: describeStatefulSet, hasEvents: true }],
  ['jobs.batch', { describe: describeJob, hasEvents: true }],
  ['cronjobs.batch', { describe: describeCronJob, hasEvents: true }],
  ['poddisruptionbudgets.policy', { describe: describeDisruptionBudget, hasEvents: true }],
  ['ingresses.networking.k8s.io', { describe: describeIngress, hasEvents: true }],
  ['configmaps', { describe: describeConfigMap, hasEvents: true }],
  ['secrets', { describe: describeSecret, hasEvents: false }],
  ['serviceaccounts', { describe: describeServiceAccount, hasEvents: true }],
  ['namespaces', { describe: describeNamespace, hasEvents: false }],
  ['nodes', { describe: describeNode, hasEvents: true }],
  ['services', { describe: describeService, hasEvents: true }],
  ['persistentvolumeclaims', { describe: describePvc, hasEvents: true }],
  ['persistentvolumes', { describe: describeVolume, hasEvents: true }],
  ['storageclasses.storage.k8s.io', { describe: describeStorageClass, hasEvents: true }],
  ['volumeattributesclasses.storage.k8s.io', { describe: describeAttributesClass, hasEvents: true }],
  ['csinodes.storage.k8s.io', { describe: describeCsiNode, hasEvents: true }],
  ['horizontalpodautoscalers.autoscaling', { describe: describeAutoscaler, hasEvents: true }],
  ['replicationcontrollers', { describe: describeReplicationController, hasEvents: true }],
  ['endpoints', { describe: describeEndpoints, hasEvents: true }],
  ['endpointslices.discovery.k8s.io', { describe: describeEndpointSlice, hasEvents: true }],
  ['ingressclasses.networking.k8s.io', { describe: describeIngressClass, hasEvents: true }],
  ['ipaddresses.networking.k8s.io', { describe: describeIpAddress, hasEvents: true }],
  ['servicecidrs.networking.k8s.io', { describe: describeServiceCidr, hasEvents: true }],
  ['priorityclasses.scheduling.k8s.io', { describe: describePriorityClass, hasEvents: true }],
  ['certificatesigningrequests.certificates.k8s.io', { describe: describeSigningRequest, hasEvents: true }],
  ['limitranges', { describe: describeLimitRange, hasEvents: false }],
  ['resourcequotas', { describe: describeQuota, hasEvents: false }],
  ['networkpolicies.networking.k8s.io', { describe: describeNetworkPolicy, hasEvents: false }],
  ['roles.rbac.authorization.k8s.io', { describe: describeRole, hasEvents: false }],
  ['clusterroles.rbac.authorization.k8s.io', { describe: describeRole, hasEvents: false }],
  ['rolebindings.rbac.authorization.k8s.io', { describe: describeBinding, hasEvents: false }],
  ['clusterrolebindings.rbac.authorization.k8s.io', { describe: describeBinding, hasEvents: false }],
]);

/** Returns the lines that `kubectl describe` prints for an object, including its Events. */
export async function descriptionOf(session: Session, { kind, object }: ObjectWithKind): Promise<string[]> {
  const describer = describers.get(qualifiedResource(kind)) ?? { describe: describeAny, hasEvents: true };
  if (!describer.hasEvents || !session.args.has('show-events', true))
    return alignColumns(await describer.describe(object, session));
  const { namespace, name, uid } = object.metadata;
  // A Node's Events are selected by name, because kubelets write them without the Node's uid.
  const fieldSelector =
    kind.kind === 'Node'
      ? `involvedObject.kind=Node,involvedObject.name=${name}`
      : `involvedObject.uid=${uid}`;
  const events = await listRelated<Event>(session, eventKind, { namespace, fieldSelector });
  const nowMs = session.context.clock.nowMs();
  return alignColumns([await describer.describe(object, session), eventLines(events, nowMs)]);
}
