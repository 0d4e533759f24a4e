import { ApiError, applyDefaults, decodeObject, isKubeObject, type Pod, podKind } from '@kubelab/api';
import { operatorsGroup } from '@kubelab/component';
import { noBytes, WireError, type WireService } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import type { DecisionRecord } from './decision-record.js';

/** The scheduler state that `kubelab why` queries to explain where a pod was placed, or why it is pending. */
export interface WhySource {
  /** Whether this scheduler is the leader. */
  readonly isLeader: boolean;
  /** Whether the scheduler's informer caches have synced. */
  readonly synced: boolean;
  decisions(pod: string): DecisionRecord[];
  findPod(pod: string): Pod | undefined;
  whatIf(pod: Pod): DecisionRecord;
}

export interface DecisionsResponse {
  /** The latest first. Decisions about deleted pods are kept for a while. */
  readonly decisions: readonly DecisionRecord[];
  /** Null if the pod does not exist. `node` is empty while the pod is pending. */
  readonly pod: {
    readonly node: string;
    readonly scheduler: string;
    readonly uid?: string | undefined;
  } | null;
}

/**
 * The RPC methods behind `kubelab why`, only for members of kubelab:operators:
 * - `debug.decisions` { pod: 'default/web' } -> DecisionsResponse
 * - `debug.whatIf` { pod: Pod } -> DecisionRecord for the current snapshot, without binding or preemption
 *
 * A standby scheduler responds only if the request has `allowsStandby: true`, because it lacks the active
 * scheduler's decisions.
 */
export function whyService(source: WhySource): WireService {
  // An RPC message has a JSON `head` and a binary `payload`, which these methods do not use.
  const toResponse = (head: unknown) => ({ head, payload: noBytes });
  const assertMayRespond = (head: unknown) => {
    if (!source.isLeader && !(source.synced && propertiesOf(head).allowsStandby === true))
      throw new WireError(
        'failedPrecondition',
        'this scheduler stands by; send the request to the active scheduler',
      );
  };
  return {
    authorize: ({ organizations, commonName }, method) => {
      if (organizations.includes(operatorsGroup)) return;
      throw new WireError(
        'permissionDenied',
        `${method} is forbidden for ${commonName}: it requires the group ${operatorsGroup}`,
      );
    },
    unary: {
      'debug.decisions': ({ head }) => {
        assertMayRespond(head);
        const { pod } = propertiesOf(head);
        if (typeof pod !== 'string')
          throw new WireError('invalidArgument', 'expected { pod: NAMESPACE/NAME }');
        const { spec, metadata } = source.findPod(pod) ?? {};
        const response: DecisionsResponse = {
          decisions: source.decisions(pod),
          pod:
            spec === undefined
              ? null
              : { node: spec.nodeName ?? '', scheduler: spec.schedulerName ?? '', uid: metadata?.uid },
        };
        return toResponse(response);
      },
      'debug.whatIf': ({ head }) => {
        assertMayRespond(head);
        return toResponse(source.whatIf(parsePod(propertiesOf(head).pod)));
      },
    },
  };
}

function parsePod(value: unknown): Pod {
  if (!isKubeObject(value) || value.kind !== 'Pod')
    throw new WireError('invalidArgument', 'expected { pod: a Pod }');
  try {
    const { object } = decodeObject(podKind, value);
    applyDefaults(podKind, object);
    return object as Pod;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new WireError('invalidArgument', error.message);
  }
}
