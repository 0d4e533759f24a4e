import type { FieldError } from '../contract.js';
import type { CustomResourceDefinition } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';

const approvalAnnotation = 'api-approved.kubernetes.io';
const requirementText = `protected groups must have approval annotation "${approvalAnnotation}"`;
const referenceText = 'see https://github.com/kubernetes/enhancements/pull/1111';

/**
 * A CRD in a k8s.io or kubernetes.io group needs an approval annotation. Returns the status condition that
 * reports the approval, or undefined for a CRD in any other group.
 */
export function approvalCondition({ metadata, spec }: CustomResourceDefinition) {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group)) return undefined;
  const approval = metadata.annotations?.[approvalAnnotation] ?? '';
  const buildCondition = (state: string, message: string) => ({
    type: 'KubernetesAPIApprovalPolicyConformant',
    status: state === 'Approved' ? 'True' : 'False',
    reason: `${state}Annotation`,
    message,
  });
  if (approval === '') return buildCondition('Missing', `${requirementText}, ${referenceText}`);
  if (approval.startsWith('unapproved'))
    return buildCondition('Unapproved', `not approved: ${JSON.stringify(approval)}`);
  if (/^[a-z][a-z\d+.-]*:\/\/[^/]+/i.test(approval))
    return buildCondition('Approved', `approved in ${approval}`);
  return buildCondition(
    'Invalid',
    `${requirementText} with either a URL or a reason starting with "unapproved", ${referenceText}`,
  );
}

export function approvalErrors(definition: CustomResourceDefinition): FieldError[] {
  const { reason, message = '' } = approvalCondition(definition) ?? {};
  const field = `metadata.annotations[${approvalAnnotation}]`;
  if (reason === 'MissingAnnotation') return [fieldErrors.required(field, message)];
  const approval = definition.metadata.annotations?.[approvalAnnotation];
  return reason === 'InvalidAnnotation' ? [fieldErrors.invalid(field, approval, message)] : [];
}
