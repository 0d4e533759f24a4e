// The API warnings (`Warning` response headers) for pods and for kinds with a pod template.

import type { KubeObject } from '../contract.js';
import type { CronJob, Pod, PodTemplate, PodTemplateSpec, StatefulSet } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import type { FieldCursor } from '../validate/cursor.js';
import { validateDnsLabel } from '../validate/formats.js';
import type { Warner } from './contract.js';
import { ipWarnings } from './network.js';
import { podWarnings } from './pod.js';
import { claimWarnings } from './storage.js';

type Workload = KubeObject & { spec?: { template?: PodTemplateSpec } };

function nameWarnings(object: FieldCursor<KubeObject>, usedIn = 'Pod names and hostnames'): string[] {
  const dnsLabelErrors = validateDnsLabel(object.at('metadata').at('name').text).join(' ');
  return dnsLabelErrors === ''
    ? []
    : [
        `metadata.name: this is used in ${usedIn}, which can result in surprising behavior; a DNS label is recommended: [${dnsLabelErrors}]`,
      ];
}

/** Returns the warnings for the pod template, on a create or on an update that changes the spec. */
function workloadWarnings(object: FieldCursor<Workload>, old: Workload | undefined): Iterable<string> {
  return deepEqual(object.fields.spec, old?.spec) ? [] : podWarnings(object.at('spec').at('template'));
}

export const nameAndTemplateWarner: Warner<Workload> = {
  warnings: (object, old) => [
    ...(old === undefined ? nameWarnings(object) : []),
    ...workloadWarnings(object, old),
  ],
};

/**
 * Reproduces a Kubernetes quirk: on an update, the warnings describe the old pod template, not the new
 * template.
 */
export const replicationControllerWarner: Warner<Workload> = {
  warnings: (object, old) =>
    old === undefined
      ? [...nameWarnings(object), ...workloadWarnings(object, old)]
      : workloadWarnings(object.withValue(old), object.value),
};

export const podWarner: Warner<Pod> = {
  warnings: (object, old) =>
    old === undefined ? [...nameWarnings(object, "the Pod's hostname"), ...podWarnings(object)] : [],
  statusWarnings: (object) =>
    [...object.at('status').itemsAt('podIPs'), ...object.at('status').itemsAt('hostIPs')].flatMap((item) =>
      ipWarnings(item.at('ip')),
    ),
};

export const podTemplateWarner: Warner<PodTemplate> = {
  warnings: (object, old) =>
    deepEqual(object.fields.template, old?.template) ? [] : podWarnings(object.at('template')),
};

export const daemonSetWarner: Warner<Workload> = { warnings: workloadWarnings };

export const statefulSetWarner: Warner<StatefulSet> = {
  *warnings(object, old) {
    yield* workloadWarnings(object, old);
    for (const claim of object.at('spec').itemsAt('volumeClaimTemplates'))
      yield* claimWarnings(claim.at('spec').withErrorPath(claim));
    if (object.at('spec').at('revisionHistoryLimit').number < 0)
      yield 'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended';
  },
};

export const cronJobWarner: Warner<CronJob> = {
  *warnings(object, old) {
    if (old === undefined) yield* nameWarnings(object);
    if (!deepEqual(object.fields.spec, old?.spec))
      yield* podWarnings(object.at('spec').at('jobTemplate').at('spec').at('template'));
  },
};
