import {
  ApiError,
  type ConfigMap,
  configMapKind,
  deepEqual,
  type Namespace,
  namespaceKind,
  type ServiceAccount,
  serviceAccountKind,
} from '@kubelab/api';
import type { ReconcileResult } from '@kubelab/client';
import type { Controller, ControllerContext } from '../../controller.js';

const rootCaName = 'kube-root-ca.crt';
const descriptionAnnotation = 'kubernetes.io/description';
const rootCaDescription =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as ' +
  'the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of ' +
  'Kubernetes clusters.';

const recheckMs = 10_000;

/**
 * Checks again later, because the informer reports no deletion of an object that it has never seen. Other
 * errors, such as a quota's or a webhook's rejection, are retried.
 */
async function createIfMissing(createRequest: Promise<unknown>): Promise<ReconcileResult> {
  try {
    await createRequest;
  } catch (error) {
    // NotFound: the namespace is gone.
    if (!(error instanceof ApiError) || !['AlreadyExists', 'NotFound'].includes(error.reason ?? ''))
      throw error;
  }
  return { requeueAfterMs: recheckMs };
}

function isActive(context: ControllerContext, name: string): boolean {
  const namespace = context.informer<Namespace>(namespaceKind).get(name);
  return namespace !== undefined && namespace.metadata.deletionTimestamp === undefined;
}

function onActiveNamespace(context: ControllerContext, enqueue: (name: string) => void): void {
  context.informer<Namespace>(namespaceKind).addHandlers({
    changed: (namespace) =>
      namespace.metadata.deletionTimestamp === undefined && enqueue(namespace.metadata.name),
  });
}

/** Creates the ServiceAccount `default` in every namespace. */
export const serviceAccountController: Controller = {
  name: 'serviceaccount',
  workers: 1,
  start: (context, queue) => {
    const accounts = context.informer<ServiceAccount>(serviceAccountKind);
    onActiveNamespace(context, (name) => queue.add(name));
    accounts.addHandlers({
      deleted: (account) =>
        account.metadata.name === 'default' && queue.add(account.metadata.namespace ?? ''),
    });
    return async (namespace, callContext) => {
      if (accounts.get(`${namespace}/default`) !== undefined || !isActive(context, namespace))
        return undefined;
      const account: ServiceAccount = {
        apiVersion: 'v1',
        kind: 'ServiceAccount',
        metadata: { name: 'default', namespace },
      };
      return createIfMissing(
        context.client.for<ServiceAccount>(serviceAccountKind).create(account, callContext),
      );
    };
  },
};

/** Publishes the cluster's CA as a ConfigMap in every namespace. */
export const rootCaPublisher: Controller = {
  name: 'root-ca-publisher',
  workers: 1,
  start: (context, queue) => {
    const configMaps = context.informer<ConfigMap>(configMapKind);
    onActiveNamespace(context, (name) => queue.add(name));
    const enqueueIfRootCa = (configMap: ConfigMap) =>
      configMap.metadata.name === rootCaName && queue.add(configMap.metadata.namespace ?? '');
    configMaps.addHandlers({ changed: enqueueIfRootCa, deleted: enqueueIfRootCa });
    return async (namespace, callContext) => {
      if (!isActive(context, namespace)) return undefined;
      const { caPem, servingCertPem } = context.options;
      const data = { 'ca.crt': servingCertPem === undefined ? caPem : `${servingCertPem.trim()}\n${caPem}` };
      const existingConfigMap = configMaps.get(`${namespace}/${rootCaName}`);
      const client = context.client.for<ConfigMap>(configMapKind);
      const annotations = {
        ...existingConfigMap?.metadata.annotations,
        [descriptionAnnotation]: rootCaDescription,
      };
      const metadata = { ...existingConfigMap?.metadata, name: rootCaName, namespace, annotations };
      if (existingConfigMap === undefined)
        return createIfMissing(
          client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }, callContext),
        );
      if (
        !deepEqual(existingConfigMap.data, data) ||
        !existingConfigMap.metadata.annotations?.[descriptionAnnotation]
      )
        await client.update({ ...existingConfigMap, metadata, data }, callContext);
      return undefined;
    };
  },
};
