/** Lists the objects without which a workload's pods cannot start. */
import type { Container, KubeObject, Volume } from '@kubelab/api';
import { listOf, valueAt } from '@kubelab/world/helpers';
import { containersOf, podTemplateOf } from './objects.js';

export interface Reference {
  readonly kind: string;
  readonly name: string;
  /** A key of a Secret or ConfigMap. */
  readonly key?: string | undefined;
}

/** The control plane creates these objects in every namespace. */
const automaticObjects = ['ServiceAccount/default', 'ConfigMap/kube-root-ca.crt'];

export function referencesOf(workload: KubeObject): Reference[] {
  const template = podTemplateOf(workload);
  const containers = containersOf(template);
  const mounts = containers.flatMap(({ volumeMounts }) => volumeMounts ?? []).map(({ name }) => name);
  const volumes = (template.spec?.volumes ?? []).filter(
    ({ name }) => mounts.includes(name) && !pvcTemplateNames(workload).includes(name),
  );
  return [
    ...required('ServiceAccount', { name: serviceAccountOf(workload) }),
    ...required('PriorityClass', { name: template.spec?.priorityClassName }),
    ...required('RuntimeClass', { name: template.spec?.runtimeClassName }),
    ...volumes.flatMap(volumeReferences),
    ...containers.flatMap(environmentReferences),
  ].filter(({ kind, name }) => !automaticObjects.includes(`${kind}/${name}`));
}

export function serviceAccountOf(workload: KubeObject): string {
  const { spec } = podTemplateOf(workload);
  return spec?.serviceAccountName || spec?.serviceAccount || 'default';
}

export function pvcTemplateNames({ spec }: KubeObject): unknown[] {
  return listOf(valueAt(spec, 'volumeClaimTemplates')).map((pvc) => valueAt(pvc, 'metadata', 'name'));
}

function volumeReferences({ secret, configMap, projected, persistentVolumeClaim }: Volume): Reference[] {
  const sources = [
    { configMap, secret: { ...secret, name: secret?.secretName } },
    ...(projected?.sources ?? []),
  ];
  return [
    ...required('PersistentVolumeClaim', { name: persistentVolumeClaim?.claimName }),
    ...sources.flatMap((source) => [
      ...required('Secret', source.secret),
      ...required('ConfigMap', source.configMap),
    ]),
  ];
}

function environmentReferences({ env, envFrom }: Container): Reference[] {
  return [
    ...(envFrom ?? []).map(({ secretRef, configMapRef }) => [secretRef, configMapRef]),
    ...(env ?? []).map(({ valueFrom }) => [valueFrom?.secretKeyRef, valueFrom?.configMapKeyRef]),
  ].flatMap(([secret, configMap]) => [...required('Secret', secret), ...required('ConfigMap', configMap)]);
}

interface Selector {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[] | undefined;
}

function required(kind: string, selector: Selector = {}): Reference[] {
  const { name, optional, items } = selector;
  if (!name || optional) return [];
  return (items?.length ? items : [selector]).map(({ key }) => ({ kind, name, key }));
}
