/**
 * Works out from manifests which workloads each Service selects, and which workloads call that Service. Every
 * object passed in must have its namespace set.
 */
import { jsonText, type KubeObject, matchesSelector, type Service } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import { hooksOf } from '../file/manifests.js';
import { containersOf, isWorkload, ofKind, podTemplateOf } from '../install/objects.js';
import { roleOf, type ServedPort, tcpPortsOf } from './ports.js';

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

/** The labels by which a Service selects one pod of a StatefulSet. */
export const podIdentityLabels = [
  'statefulset.kubernetes.io/pod-name',
  'apps.kubernetes.io/pod-index',
] as const;

function selects(selector: Readonly<Record<string, string>>, workload: KubeObject): boolean {
  const [nameLabel, indexLabel] = podIdentityLabels;
  const index = selector[indexLabel] ?? /\d+$/.exec(selector[nameLabel] ?? '')?.[0] ?? '0';
  const identity = { [nameLabel]: `${workload.metadata.name}-${index}`, [indexLabel]: index };
  const labels = { ...podLabelsOf(workload), ...(workload.kind === 'StatefulSet' && identity) };
  return matchesSelector({ matchLabels: selector }, labels);
}

export function servedPortsOf<T extends Omit<ServedPort, 'port'>>(backend: T): (T & ServedPort)[] {
  return tcpPortsOf(backend.service).map((port) => ({ ...backend, port }));
}

export function findBackends(objects: readonly KubeObject[]): Backend[] {
  const allWorkloads = runningWorkloads(objects);
  const hostsByWorkload = new Map(
    allWorkloads.map((workload) => [
      workload,
      new Set(mentionedHosts(workload, objects).flatMap(serviceNamesOf)),
    ]),
  );
  return ofKind(objects, 'Service').flatMap((service) => {
    const { name, namespace } = service.metadata;
    const matchLabels = service.spec?.selector ?? {};
    const workloads = allWorkloads.filter(
      (workload) => workload.metadata.namespace === namespace && selects(matchLabels, workload),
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
 * Lists the entry points' workloads first, then their dependencies, then all other workloads that have a
 * Service for more than metrics.
 */
export function orderWorkloads(entries: readonly Backend[], allBackends: readonly Backend[]): KubeObject[] {
  const backends = allBackends.filter((backend) => {
    const roles = servedPortsOf(backend).map(roleOf);
    return roles.length === 0 || roles.some((role) => role !== 'metrics');
  });
  const reachedWorkloads = new Set(entries.flatMap(({ workloads }) => workloads));
  for (const caller of reachedWorkloads) {
    const dependencies = backends.filter(({ callers }) => callers.includes(caller));
    for (const workload of dependencies.flatMap(({ workloads }) => workloads)) reachedWorkloads.add(workload);
  }
  return [...new Set([...reachedWorkloads, ...backends.flatMap(({ workloads }) => workloads)])];
}

/** The workload's commands and environment, and the ConfigMaps and Secrets that it refers to. */
export function settingsOf(workload: KubeObject, objects: readonly KubeObject[]): string {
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
  return configValues.join('\n');
}

/** Extracts possible host names. A word after a single slash is a path segment, so it is skipped. */
export function mentionedHosts(workload: KubeObject, objects: readonly KubeObject[]): string[] {
  return settingsOf(workload, objects).match(/(?<![\w.-]|[^/]\/)[\w.-]+/g) ?? [];
}

/** The Services that a host name may refer to. db-0.db.shop names a pod behind the Service db. */
export function serviceNamesOf(host: string): string[] {
  return host.split('.', /^[^.]+-\d+\./.test(host) ? 2 : 1);
}

/** `NAME[.NAMESPACE]`, as a pod in `namespace` calls the Service. */
export function hostOf({ metadata }: Service, namespace?: string): string {
  return metadata.namespace === namespace ? metadata.name : `${metadata.name}.${metadata.namespace}`;
}
