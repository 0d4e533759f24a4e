import { hasFeature } from '../../features.js';
import type { Pod, PodTemplate } from '../../generated/types.js';
import { deepEqual } from '../../json/json.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsSubdomain } from '../formats.js';
import {
  checkAnnotatedProfiles,
  checkAnnotationChanges,
  checkPodAnnotations,
  mirrorPodAnnotation,
} from './annotations.js';
import { checkEphemeralChanges, checkResize, checkSpecChanges } from './changes.js';
import { validateTrimmedImage } from './containers.js';
import { checkPodSpec, checkPodTemplate } from './spec.js';
import { checkPodStatus } from './status.js';

export const podValidator: Validator<Pod> = {
  requiresQualifiedFinalizers: true,
  check(pod, old) {
    const [metadata, spec] = [pod.at('metadata'), pod.at('spec')];
    checkPodAnnotations(metadata, spec);
    // `[]` is how Kubernetes prints an empty field path.
    if (metadata.fields.annotations?.[mirrorPodAnnotation] !== undefined)
      spec
        .ifSet('resourceClaims')
        ?.withErrorPath('[]')
        .forbidden('static pods do not support resource claims');
    // An unchanged spec is not validated again. Most updates change only the metadata.
    const isNewSpec = !deepEqual(spec.value, old?.spec);
    if (isNewSpec) checkActualPodSpec(pod);
    if (old !== undefined) {
      checkAnnotationChanges(metadata.at('annotations'), old.metadata.annotations);
      if (isNewSpec) checkSpecChanges(spec, spec.withValue(old.spec));
      return;
    }
    spec.ifSet('ephemeralContainers')?.forbidden('cannot be set on create');
    if (spec.fields.schedulingGates !== undefined)
      spec.ifSet('nodeName')?.forbidden('cannot be set until all schedulingGates have been cleared');
    checkAnnotatedProfiles(metadata.fields, spec);
  },
  checkStatus(pod, old) {
    checkAnnotationChanges(pod.at('metadata').at('annotations'), old.metadata.annotations);
    checkPodStatus(pod.at('status'), old);
  },
  checkSubresource(pod, old, subresource) {
    const spec = pod.at('spec');
    if (subresource !== 'resize' && subresource !== 'ephemeralcontainers') {
      spec.ifSet('nodeName')?.checkFormat(validateDnsSubdomain);
      return;
    }
    // validate() also checks the old pod against itself, and ignores the errors that it finds there. This
    // check is skipped in that run, so that its error is never ignored.
    const reason = pod.value === old ? undefined : unsupportedReason(pod.withValue(old), subresource);
    if (reason !== undefined) return void spec.withErrorPath('[]').forbidden(reason);
    checkActualPodSpec(pod);
    if (subresource === 'resize') checkResize(spec, old);
    else checkEphemeralChanges(spec.at('ephemeralContainers'), old);
  },
};

/** Returns why the pod does not support the subresource. */
function unsupportedReason(
  pod: FieldCursor<Pod>,
  subresource: 'resize' | 'ephemeralcontainers',
): string | undefined {
  const { metadata, spec } = pod.fields;
  const isStatic = metadata?.annotations?.[mirrorPodAnnotation] !== undefined;
  if (subresource !== 'resize')
    return isStatic ? 'static pods do not support ephemeral containers' : undefined;
  const hasPodLevelResources = spec?.resources?.requests || spec?.resources?.limits;
  if (hasPodLevelResources && !hasFeature(pod, 'InPlacePodLevelResourcesVerticalScaling'))
    return 'pods with pod-level resources cannot be resized';
  if (isStatic) return 'static pods cannot be resized';
  return spec?.os?.name === 'windows' ? 'windows pods cannot be resized' : undefined;
}

/** Checks the spec of an actual pod, which has stricter rules than a pod template. */
function checkActualPodSpec(pod: FieldCursor<Pod>): void {
  const spec = pod.at('spec');
  checkPodSpec(spec, pod.fields.metadata?.name);
  for (const volume of spec.itemsAt('volumes')) volume.ifSet('image')?.requireField('reference');
  if (!spec.fields.serviceAccountName)
    for (const volume of spec.itemsAt('volumes'))
      for (const source of volume.at('projected').itemsAt('sources'))
        source
          .ifSet('serviceAccountToken')
          ?.forbidden('must not be specified when serviceAccountName is not set');
  for (const list of ['containers', 'initContainers'] as const)
    for (const container of spec.itemsAt(list)) container.at('image').checkFormat(validateTrimmedImage);
}

export const podTemplateValidator: Validator<PodTemplate> = {
  requiresQualifiedFinalizers: true,
  check: (podTemplate) => checkPodTemplate(podTemplate.at('template')),
};
