/**
 * Works out from manifests which workloads each Service selects, and which workloads call that Service. Every
 * object passed in must have its namespace set.
 */
import { jsonText, type KubeObject, matchesSelector, type Service } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import { hooksOf } from '../file/manifests.js';
import { containersOf, isWorkload, ofKind, podTemplateOf } from '../install/objects.js';

export interface Backend {
  readonly service: Service;
  readonly workloads: readonly KubeObject[];
  /**
   * Other workloads whose configuration mentions the Service. Host names that are hard-coded in a container
   * image cannot be detected.
   */
  readonly callers: readonly KubeObject[];
}

export function runningWorkloads(objects: readonly KubeObject[]): KubeObject[] {
  return objects.filter(
    (object) =>
      isWorkload(object) && valueAt(object, 'spec', 'replicas') !== 0 && hooksOf(object).length === 0,
  );
}

export function podLabelsOf(workload: KubeObject): Record<string, string> {
  return podTemplateOf(workload).metadata?.labels ?? {};
}

export function findBackends(objects: readonly KubeObject[]): Backend[] {
  const allWorkloads = runningWorkloads(objects);
  const hostsByWorkload = new Map(
    allWorkloads.map((workload) => [workload, mentionedHosts(workload, objects)]),
  );
  return ofKind(objects, 'Service').flatMap((service) => {
    const { name, namespace } = service.metadata;
    const matchLabels = service.spec?.selector ?? {};
    const workloads = allWorkloads.filter(
      (workload) =>
        workload.metadata.namespace === namespace && matchesSelector({ matchLabels }, podLabelsOf(workload)),
    );
    const callers = allWorkloads.filter(
      (workload) => !workloads.includes(workload) && hostsByWorkload.get(workload)?.has(name),
    );
    return workloads.length > 0 && Object.keys(matchLabels).length > 0
      ? [{ service, workloads, callers }]
      : [];
  });
}

/**
 * Lists the entry point's workloads first, then their dependencies, then all other workloads that have a
 * Service.
 */
export function orderWorkloads(entry: Backend, backends: readonly Backend[]): KubeObject[] {
  const reachedWorkloads = new Set(entry.workloads);
  for (const caller of reachedWorkloads) {
    const dependencies = backends.filter(({ callers }) => callers.includes(caller));
    for (const workload of dependencies.flatMap(({ workloads }) => workloads)) reachedWorkloads.add(workload);
  }
  return [...new Set([...reachedWorkloads, ...backends.flatMap(({ workloads }) => workloads)])];
}

function mentionedHosts(workload: KubeObject, objects: readonly KubeObject[]): Set<string> {
  const template = podTemplateOf(workload);
  const containers = containersOf(template);
  const referencesJson = jsonText([
    template.spec?.volumes,
    containers.map(({ env, envFrom }) => [env, envFrom]),
  ]);
  const referencedObjects = objects.filter(
    ({ metadata }) =>
      metadata.namespace === workload.metadata.namespace && referencesJson.includes(`"${metadata.name}"`),
  );
  const configValues = [
    ...containers.flatMap(({ command, args, env }) => [command, args, env?.map(({ value }) => value)].flat()),
    ...ofKind(referencedObjects, 'ConfigMap').flatMap(({ data }) => Object.values(data ?? {})),
    ...ofKind(referencedObjects, 'Secret').flatMap(({ data, stringData }) => [
      ...Object.values(stringData ?? {}),
      ...Object.values(data ?? {}).map((value) => Buffer.from(value ?? '', 'base64').toString()),
    ]),
  ];
  // Extract possible host names. A word after a single slash is a path segment, so it is skipped.
  const hostNames = configValues.join(' ').match(/(?<![\w.-]|[^/]\/)[\w.-]+/g) ?? [];
  // db-0.db.shop names a pod behind the Service db.
  return new Set(hostNames.flatMap((name) => name.split('.', /^[^.]+-\d+\./.test(name) ? 2 : 1)));
}
