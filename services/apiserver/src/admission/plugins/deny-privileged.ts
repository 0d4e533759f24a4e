import { fieldErrors, findKind, isObject, type PodSpec, statusErrors } from '@kubelab/api';
import type { AdmissionPlugin } from '../contract.js';

const podSpecPaths: ReadonlyMap<string, string> = new Map([
  ['Pod', 'spec'],
  ['PodTemplate', 'template.spec'],
  ['CronJob', 'spec.jobTemplate.spec.template.spec'],
  ...['DaemonSet', 'Deployment', 'Job', 'ReplicaSet', 'ReplicationController', 'StatefulSet'].map(
    (kind) => [kind, 'spec.template.spec'] as const,
  ),
]);
const containerLists = ['containers', 'initContainers', 'ephemeralContainers'] as const;

/** Implements `--allow-privileged=false`. Kubernetes does this when it validates a pod or a template. */
export const denyPrivileged: AdmissionPlugin = {
  name: 'DenyPrivileged',
  operations: ['CREATE', 'UPDATE'],
  validate: ({ kind, object, subresource }) => {
    const path = podSpecPaths.get(kind.kind);
    // findKind() knows only built-in kinds, so a custom resource with the same kind name is skipped.
    if (path === undefined || findKind(kind) === undefined || subresource === 'status') return;
    let spec: unknown = object;
    for (const field of path.split('.')) spec = isObject(spec) ? spec[field] : undefined;
    const errors = containerLists.flatMap((list) =>
      ((spec as PodSpec | undefined)?.[list] ?? []).flatMap(({ securityContext }, index) => {
        const field = `${path}.${list}[${index}].securityContext.privileged`;
        return securityContext?.privileged === true
          ? [fieldErrors.forbidden(field, 'disallowed by cluster policy')]
          : [];
      }),
    );
    if (errors.length > 0) throw statusErrors.invalid(kind, object.metadata.name, errors);
  },
};
