// Builds the objects of the catalogue's operations. They are as small as possible, because every write of a
// component costs several runs.

import type { KubeObject } from '@kubelab/api';

type Fields = Readonly<Record<string, unknown>>;

/** `fields.metadata` is added to the name. */
export function clusterObject(
  apiVersion: string,
  kind: string,
  name: string,
  fields: Fields = {},
): KubeObject {
  return { apiVersion, kind, ...fields, metadata: Object.assign({ name }, fields.metadata) };
}

/** The namespace is `default`, unless `fields.metadata` names another one. */
export function object(apiVersion: string, kind: string, name: string, fields: Fields = {}): KubeObject {
  const metadata = Object.assign({ namespace: 'default' }, fields.metadata);
  return clusterObject(apiVersion, kind, name, { ...fields, metadata });
}

export interface PodSettings {
  /** Settings of the simulated container, such as `run-duration` (services/kubelet/src/runtime/hollow). */
  readonly behavior?: Readonly<Record<string, string>>;
  readonly container?: Fields;
  /** The container mounts all `volumes`. */
  readonly spec?: Fields & { readonly volumes?: readonly (Fields & { readonly name: string })[] };
  readonly metadata?: Fields;
}

export function template(
  app: string,
  { behavior = {}, container, spec, metadata }: PodSettings = {},
): Fields {
  const annotations = Object.fromEntries(
    Object.entries(behavior).map(([key, value]) => [`hollow.kubelab.dev/${key}`, value]),
  );
  const volumeMounts = spec?.volumes?.map(({ name }) => ({ name, mountPath: `/${name}` }));
  return {
    metadata: { labels: { app }, annotations, ...metadata },
    spec: { containers: [{ name: 'main', image: 'app:1', volumeMounts, ...container }], ...spec },
  };
}

export function pod(name: string, settings?: PodSettings): KubeObject {
  return object('v1', 'Pod', name, template(name, settings));
}

export function workload(kind: string, name: string, spec: Fields = {}, settings?: PodSettings): KubeObject {
  const selector = { matchLabels: { app: name } };
  return object('apps/v1', kind, name, { spec: { selector, template: template(name, settings), ...spec } });
}

export function deployment(name: string, spec: Fields = {}, settings?: PodSettings): KubeObject {
  return workload('Deployment', name, spec, settings);
}

export function jobSpec(
  name: string,
  spec: Fields = {},
  behavior: PodSettings['behavior'] = { 'run-duration': '3s' },
): Fields {
  return { template: template(name, { behavior, spec: { restartPolicy: 'Never' } }), ...spec };
}

export function service(name: string, spec: Fields = { selector: { app: name } }): KubeObject {
  return object('v1', 'Service', name, { spec: { ports: [{ port: 80 }], ...spec } });
}

export function claimSpec(spec: Fields = {}): Fields {
  return { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec };
}

export function claim(name: string, spec?: Fields): KubeObject {
  return object('v1', 'PersistentVolumeClaim', name, { spec: claimSpec(spec) });
}

export const mounting = (claimName: string): Fields => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
});
export const onNode = (name: string): Fields => ({ nodeSelector: { 'kubernetes.io/hostname': name } });
export const requesting = (cpu: string): Fields => ({ resources: { requests: { cpu } } });
export const newImage = { spec: { template: { spec: { containers: [{ name: 'main', image: 'app:2' }] } } } };
export const node = (name: string): KubeObject => clusterObject('v1', 'Node', name);
export const namespace = (name: string): KubeObject => clusterObject('v1', 'Namespace', name);

export function preferring(nodeName: string): Fields {
  const preference = {
    matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] }],
  };
  return {
    affinity: {
      nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
    },
  };
}

export function ownedBy(...owners: readonly KubeObject[]): Fields {
  const ownerReferences = owners.map(({ apiVersion, kind, metadata: { name, uid } }) => ({
    apiVersion,
    kind,
    name,
    uid,
    blockOwnerDeletion: true,
  }));
  return { metadata: { ownerReferences } };
}

export const widgetDefinition = clusterObject(
  'apiextensions.k8s.io/v1',
  'CustomResourceDefinition',
  'widgets.example.com',
  {
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  },
);

export const widget = (name: string, fields?: Fields): KubeObject =>
  object('example.com/v1', 'Widget', name, fields);
export const configMap = (name: string, fields?: Fields): KubeObject =>
  object('v1', 'ConfigMap', name, fields);
