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
  readonly showsEvents: boolean;
}

/**
 * The resources that have a dedicated layout. All other resources use `describeAny`, which lists every field.
 */
const describers = new Map<string, Describer>([
  ['pods', { describe: describePod, showsEvents: true }],
  ['deployments.apps', { describe: describeDeployment, showsEvents: true }],
  ['replicasets.apps', { describe: describeReplicaSet, showsEvents: true }],
  ['daemonsets.apps', { describe: describeDaemonSet, showsEvents: true }],
  ['statefulsets.apps', { describe: describeStatefulSet, showsEvents: true }],
  ['jobs.batch', { describe: describeJob, showsEvents: true }],
  ['cronjobs.batch', { describe: describeCronJob, showsEvents: true }],
  ['poddisruptionbudgets.policy', { describe: describeDisruptionBudget, showsEvents: true }],
  ['ingresses.networking.k8s.io', { describe: describeIngress, showsEvents: true }],
  ['configmaps', { describe: describeConfigMap, showsEvents: true }],
  ['secrets', { describe: describeSecret, showsEvents: false }],
  ['serviceaccounts', { describe: describeServiceAccount, showsEvents: true }],
  ['namespaces', { describe: describeNamespace, showsEvents: false }],
  ['nodes', { describe: describeNode, showsEvents: true }],
  ['services', { describe: describeService, showsEvents: true }],
  ['persistentvolumeclaims', { describe: describePvc, showsEvents: true }],
  ['persistentvolumes', { describe: describeVolume, showsEvents: true }],
  ['storageclasses.storage.k8s.io', { describe: describeStorageClass, showsEvents: true }],
  ['volumeattributesclasses.storage.k8s.io', { describe: describeAttributesClass, showsEvents: true }],
  ['csinodes.storage.k8s.io', { describe: describeCsiNode, showsEvents: true }],
  ['horizontalpodautoscalers.autoscaling', { describe: describeAutoscaler, showsEvents: true }],
  ['replicationcontrollers', { describe: describeReplicationController, showsEvents: true }],
  ['endpoints', { describe: describeEndpoints, showsEvents: true }],
  ['endpointslices.discovery.k8s.io', { describe: describeEndpointSlice, showsEvents: true }],
  ['ingressclasses.networking.k8s.io', { describe: describeIngressClass, showsEvents: true }],
  ['ipaddresses.networking.k8s.io', { describe: describeIpAddress, showsEvents: true }],
  ['servicecidrs.networking.k8s.io', { describe: describeServiceCidr, showsEvents: true }],
  ['priorityclasses.scheduling.k8s.io', { describe: describePriorityClass, showsEvents: true }],
  ['certificatesigningrequests.certificates.k8s.io', { describe: describeSigningRequest, showsEvents: true }],
  ['limitranges', { describe: describeLimitRange, showsEvents: false }],
  ['resourcequotas', { describe: describeQuota, showsEvents: false }],
  ['networkpolicies.networking.k8s.io', { describe: describeNetworkPolicy, showsEvents: false }],
  ['roles.rbac.authorization.k8s.io', { describe: describeRole, showsEvents: false }],
  ['clusterroles.rbac.authorization.k8s.io', { describe: describeRole, showsEvents: false }],
  ['rolebindings.rbac.authorization.k8s.io', { describe: describeBinding, showsEvents: false }],
  ['clusterrolebindings.rbac.authorization.k8s.io', { describe: describeBinding, showsEvents: false }],
]);

/** Returns the lines that `kubectl describe` prints for an object, including its Events. */
export async function describeObject(session: Session, { kind, object }: ObjectWithKind): Promise<string[]> {
  const describer = describers.get(qualifiedResource(kind)) ?? { describe: describeAny, showsEvents: true };
  if (!describer.showsEvents || !session.args.isEnabled('show-events', true))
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
