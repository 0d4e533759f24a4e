import type { Decision } from '@kubelab/api/cel';

export type { Attributes, Decision, ResourceAttributes } from '@kubelab/api/cel';

export const noOpinion: Decision = { allowed: false, reason: '' };
