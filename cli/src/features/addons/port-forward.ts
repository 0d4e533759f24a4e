import type { KubeObject, Service } from '@kubelab/api';

const isService = (object: KubeObject): object is Service => object.kind === 'Service';

/** Says how to reach an add-on whose Service is not published. Returns undefined if it is published. */
export function describePortForward(addonObjects: readonly KubeObject[]): string | undefined {
  const service = addonObjects.find(isService);
  const port = service?.spec?.ports?.[0]?.port;
  if (service?.spec?.type !== 'ClusterIP' || port === undefined) return undefined;
  const { namespace, name } = service.metadata;
  return `http://127.0.0.1:${port} while you run: kubectl port-forward -n ${namespace} service/${name} ${port}`;
}
