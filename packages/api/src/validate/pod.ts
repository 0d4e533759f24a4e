import type { FieldError } from '../contract.js';
import type { Container, Pod, PodSpec, PodTemplateSpec } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { affinityErrors, spreadErrors } from './affinity.js';
import { annotationErrors, duplicateErrors, labelErrors, oneOf, optionalNameErrors } from './common.js';
import { containerErrors, sleepErrors } from './container.js';
import { allErrors, errorsOfEach } from './error-lists.js';
import { podFieldErrors } from './pod-fields.js';
import { podUpdateErrors } from './pod-update.js';
import { podResourceErrors } from './resources.js';
import { containerSecurityErrors, podSecurityErrors } from './security-context.js';
import { tolerationErrors } from './taints.js';
import { mountRuleErrors, volumeErrors } from './volumes.js';

const restartPolicies = ['Always', 'OnFailure', 'Never'];
const deadlineSecondsMax = 2 ** 31 - 1;

export function podErrors(pod: Pod, old: Pod | undefined): FieldError[] {
  if (pod.spec === undefined) return [fieldErrors.required('spec.containers')];
  // Most updates, such as those of kubelets, change only the status or metadata.
  if (old !== undefined && deepEqual(pod.spec, old.spec)) return [];
  const errors = podSpecErrors(pod.spec, 'spec');
  if (pod.metadata.resourceVersion === undefined && (pod.spec.ephemeralContainers ?? []).length > 0)
    errors.push(fieldErrors.forbidden('spec.ephemeralContainers', 'cannot be set on create'));
  return old?.spec === undefined ? errors : allErrors(errors, podUpdateErrors(pod.spec, old.spec));
}

/** Checks the template of any kind. */
export function podTemplateErrors(template: PodTemplateSpec | undefined, field: string): FieldError[] {
  if (template?.spec === undefined) return [fieldErrors.required(`${field}.spec.containers`)];
  const ephemeral = fieldErrors.forbidden(
    `${field}.spec.ephemeralContainers`,
    'ephemeral containers not allowed in pod template',
  );
  return allErrors(
    templateMetadataErrors(template, field),
    podSpecErrors(template.spec, `${field}.spec`),
    (template.spec.ephemeralContainers ?? []).length > 0 ? [ephemeral] : [],
  );
}

export function templateMetadataErrors({ metadata }: PodTemplateSpec, field: string): FieldError[] {
  return allErrors(
    labelErrors(metadata?.labels, `${field}.labels`),
    annotationErrors(metadata?.annotations, `${field}.annotations`),
  );
}

function podSpecErrors(spec: PodSpec, field: string): FieldError[] {
  const { containers = [], initContainers = [], volumes = [], activeDeadlineSeconds: deadline } = spec;
  const volumeNames = new Set(volumes.map((volume) => volume.name));
  const deadlineField = `${field}.activeDeadlineSeconds`;
  const range = `must be between 1 and ${deadlineSecondsMax}, inclusive`;
  return allErrors(
    errorsOfEach(volumes, (volume, index) => volumeErrors(volume, `${field}.volumes[${index}]`)),
    duplicateErrors(
      volumes.map((volume) => volume.name),
      (index) => `${field}.volumes[${index}].name`,
    ),
    containers.length === 0 ? [fieldErrors.required(`${field}.containers`)] : [],
    errorsOfEach(containers, (container, index) =>
      containerErrors(container, `${field}.containers[${index}]`, volumeNames),
    ),
    errorsOfEach(initContainers, (container, index) =>
      initContainerErrors(container, `${field}.initContainers[${index}]`, volumeNames),
    ),
    containerNameErrors(containers, initContainers, field),
    podResourceErrors(spec, `${field}.resources`),
    oneOf(`${field}.restartPolicy`, spec.restartPolicy, restartPolicies),
    oneOf(`${field}.dnsPolicy`, spec.dnsPolicy, [
      'ClusterFirstWithHostNet',
      'ClusterFirst',
      'Default',
      'None',
    ]),
    labelErrors(spec.nodeSelector, `${field}.nodeSelector`),
    optionalNameErrors('subdomain', `${field}.serviceAccountName`, spec.serviceAccountName),
    optionalNameErrors('subdomain', `${field}.nodeName`, spec.nodeName),
    deadline !== undefined && (deadline < 1 || deadline > deadlineSecondsMax)
      ? [fieldErrors.invalid(deadlineField, deadline, range)]
      : [],
    optionalNameErrors('label', `${field}.hostname`, spec.hostname),
    optionalNameErrors('label', `${field}.subdomain`, spec.subdomain),
    tolerationErrors(spec.tolerations, `${field}.tolerations`),
    affinityErrors(spec.affinity, `${field}.affinity`),
    spreadErrors(spec.topologySpreadConstraints, `${field}.topologySpreadConstraints`),
    podSecurityErrors(spec, `${field}.securityContext`),
    podFieldErrors(spec, field),
    errorsOfEach(['containers', 'initContainers'] as const, (list) =>
      errorsOfEach(spec[list], (container, index) =>
        allErrors(
          mountRuleErrors(container, `${field}.${list}[${index}]`, spec),
          sleepErrors(container, `${field}.${list}[${index}].lifecycle`, spec.terminationGracePeriodSeconds),
          containerSecurityErrors(container, `${field}.${list}[${index}].securityContext`, spec),
        ),
      ),
    ),
  );
}

/** If a container and an init container have the same name, the error is reported for the init container. */
function containerNameErrors(
  containers: readonly Container[],
  initContainers: readonly Container[],
  field: string,
): FieldError[] {
  const names = [...containers, ...initContainers].map((container) => container.name);
  return duplicateErrors(names, (index) =>
    index < containers.length
      ? `${field}.containers[${index}].name`
      : `${field}.initContainers[${index - containers.length}].name`,
  );
}

function initContainerErrors(
  container: Container,
  field: string,
  volumes: ReadonlySet<string>,
): FieldError[] {
  const errors = containerErrors(container, field, volumes);
  if (container.restartPolicy === 'Always') return errors;
  const detail = 'may not be set for init containers without restartPolicy=Always';
  for (const key of ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const)
    if (container[key] !== undefined) errors.push(fieldErrors.forbidden(`${field}.${key}`, detail));
  return errors;
}
