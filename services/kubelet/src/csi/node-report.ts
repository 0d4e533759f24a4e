import { type CSINode, deepEqual, equalWhenStored, type Node, nodeKind } from '@kubelab/api';
import { controllerAttachesAnnotation, csiNodeKind } from '@kubelab/api/csi-volumes';
import { type Client, isNotFound } from '@kubelab/client';
import { type Driver, RegistrationError } from './drivers.js';

const nodeIdsAnnotation = 'csi.volume.kubernetes.io/nodeid';

/**
 * Writes the registered CSI drivers to the Node (ids and topology labels) and to its CSINode. Labels stay
 * when a driver is removed.
 */
export async function publishDrivers(
  client: Client,
  name: string,
  drivers: readonly Driver[],
): Promise<void> {
  const nodes = client.for<Node>(nodeKind);
  const { metadata } = await nodes.get(undefined, name);
  const labels = { ...metadata.labels };
  for (const [key, value] of drivers.flatMap(({ topology }) => Object.entries(topology))) {
    const existingValue = Object.hasOwn(labels, key) ? labels[key] : value;
    if (existingValue !== value)
      throw new RegistrationError(
        `detected topology value collision: driver reported "${key}":"${value}" but existing label is "${key}":"${existingValue}"`,
      );
    labels[key] = value;
  }
  const nodeIdsJson = JSON.stringify(
    Object.fromEntries(drivers.map((driver) => [driver.name, driver.nodeId])),
  );
  const annotations = {
    ...metadata.annotations,
    [controllerAttachesAnnotation]: 'true',
    [nodeIdsAnnotation]: nodeIdsJson,
  };
  if (!deepEqual([labels, annotations], [metadata.labels, metadata.annotations])) {
    const csiAnnotations = { [controllerAttachesAnnotation]: 'true', [nodeIdsAnnotation]: nodeIdsJson };
    const topology = Object.fromEntries(drivers.flatMap((driver) => Object.entries(driver.topology)));
    await nodes.patch({ name }, 'merge', { metadata: { labels: topology, annotations: csiAnnotations } });
  }
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid: metadata.uid ?? '' }];
  const spec = {
    drivers: drivers.map((driver) => ({
      name: driver.name,
      nodeID: driver.nodeId,
      topologyKeys: Object.keys(driver.topology).sort(),
      ...(driver.volumesMax > 0 ? { allocatable: { count: Math.min(driver.volumesMax, 2 ** 31 - 1) } } : {}),
    })),
  };
  const csiNodes = client.for<CSINode>(csiNodeKind);
  try {
    // CSINode driver entries are immutable, so an entry that has changed is removed and then added again.
    const existingDrivers = (await csiNodes.get(undefined, name)).spec.drivers ?? [];
    const unchangedDrivers = existingDrivers.filter((entry) =>
      spec.drivers.some((driver) => equalWhenStored('io.k8s.api.storage.v1.CSINodeDriver', entry, driver)),
    );
    if (unchangedDrivers.length < existingDrivers.length)
      await csiNodes.patch({ name }, 'merge', { spec: { drivers: unchangedDrivers } });
    await csiNodes.patch({ name }, 'merge', { metadata: { ownerReferences }, spec });
  } catch (error) {
    if (!isNotFound(error)) throw error;
    await csiNodes.create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSINode',
      metadata: { name, ownerReferences },
      spec,
    });
  }
}

/** Writes `volumesInUse`, and returns the updated Node. */
export function reportVolumesInUse(client: Client, name: string, volumes: readonly string[]): Promise<Node> {
  const status = { volumesInUse: volumes.length === 0 ? null : volumes };
  return client.for<Node>(nodeKind).patch({ name, subresource: 'status' }, 'merge', { status });
}
