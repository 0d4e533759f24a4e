import type { Decision } from '@kubelab/api/cel';

export type { Attributes, Decision, ResourceAttributes } from '@kubelab/api/cel';

/** The decision of an authorizer that has no rule for the request, like Kubernetes' DecisionNoOpinion. */
export const noOpinion: Decision = { allowed: false, reason: '' };
