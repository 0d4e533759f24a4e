import { type Event, eventKind, type KubeObject, qualifiedResource } from '@kubelab/api';
import type { Found, Session } from '../session.js';
import { describeBinding, describeRole } from './access.js';
import { describeLines, eventLines } from './generic.js';
import { aligned, type Lines } from './layout.js';
import { describeNetworkPolicy, describeService } from './network.js';
import { describeNode } from './node.js';
import { describePod } from './pod.js';
import { related } from './related.js';
import { describeClaim, describeQuota } from './resources.js';
import { describeDeployment, describeReplicaSet } from './workloads.js';

interface Describer {
  /** Gets only objects of its own resource. */
  describe(object: KubeObject, session: Session): Lines | Promise<Lines>;
  readonly hasEvents: boolean;
}

/** The kinds that have kubectl's layout. For the others, all fields are listed. */
const describers = new Map<string, Describer>([
  ['pods', { describe: describePod, hasEvents: true }],
  ['deployments.apps', { describe: describeDeployment, hasEvents: true }],
  ['replicasets.apps', { describe: describeReplicaSet, hasEvents: true }],
  ['nodes', { describe: describeNode, hasEvents: true }],
  ['services', { describe: describeService, hasEvents: true }],
  ['persistentvolumeclaims', { describe: describeClaim, hasEvents: true }],
  ['resourcequotas', { describe: describeQuota, hasEvents: false }],
  ['networkpolicies.networking.k8s.io', { describe: describeNetworkPolicy, hasEvents: false }],
  ['roles.rbac.authorization.k8s.io', { describe: describeRole, hasEvents: false }],
  ['clusterroles.rbac.authorization.k8s.io', { describe: describeRole, hasEvents: false }],
  ['rolebindings.rbac.authorization.k8s.io', { describe: describeBinding, hasEvents: false }],
  ['clusterrolebindings.rbac.authorization.k8s.io', { describe: describeBinding, hasEvents: false }],
]);

export async function descriptionOf(session: Session, { kind, object }: Found): Promise<string[]> {
  const describer = describers.get(qualifiedResource(kind));
  if (describer?.hasEvents === false) return aligned(await describer.describe(object, session));
  const { namespace, name, uid } = object.metadata;
  // A Node's Events are selected by name, because kubelets write them without the Node's uid.
  const fieldSelector =
    kind.kind === 'Node'
      ? `involvedObject.kind=Node,involvedObject.name=${name}`
      : `involvedObject.uid=${uid}`;
  const events = await related<Event>(session, eventKind, { namespace, fieldSelector });
  const nowMs = session.context.clock.nowMs();
  if (describer === undefined) return describeLines(object, events, nowMs);
  return aligned([await describer.describe(object, session), eventLines(events, nowMs)]);
}
