import {
  deepEqual,
  type Endpoint,
  type EndpointSlice,
  type Endpoints,
  endpointSliceKind,
  endpointsKind,
  generateName,
  type IpFamily,
  ipFamilyOf,
  type KindInfo,
  type KubeObject,
  type Node,
  nodeKind,
  type Pod,
  type Service,
  serviceKind,
} from '@kubelab/api';
import { type CallContext, endpointChanges, keyOf, splitKey } from '@kubelab/client';
import { unlessGone } from '../common/claim.js';
import type { Controller, ControllerContext } from '../controller.js';
import { controllerReference } from '../owners.js';
import { isReady, podAddress } from '../pods.js';
import {
  backends,
  byPorts,
  hostnameIn,
  leaderAnnotation,
  serviceFamilies,
  targetRef,
  watchServices,
} from './services/endpoints.js';
import { type EndpointGroup, planSlices } from './services/slices-plan.js';
import { isTopologyAware, topologyOf, withHints } from './services/topology-hints.js';

const sliceEndpointsMax = 100;
/** Limit of mirrored endpoints per subset (Kubernetes' --mirroring-max-endpoints-per-subset). */
const mirroredMax = 1_000;
/** A change of a pod that is older than this is not taken as the reason for a change of endpoints. */
const podNewsMs = 30_000;
const serviceLabel = 'kubernetes.io/service-name';
const headlessLabel = 'service.kubernetes.io/headless';
const managedByLabel = 'endpointslice.kubernetes.io/managed-by';
const skipMirrorLabel = 'endpointslice.kubernetes.io/skip-mirror';
const manager = 'endpointslice-controller.k8s.io';
const mirrorManager = 'endpointslicemirroring-controller.k8s.io';
const zoneLabel = 'topology.kubernetes.io/zone';

/** Maintains the EndpointSlices of Services with a selector. */
export const endpointSliceController: Controller = {
  name: 'endpointslice',
  workers: 2,
  start: (context, queue) => {
    watchServices(context, queue);
    watchTopology(context, (key) => queue.add(key));
    watchSlices(context, manager, (key) => queue.add(key));
    return async (key, call) => {
      const service = context.informer<Service>(serviceKind).get(key);
      const hasSelector = Object.keys(service?.spec?.selector ?? {}).length > 0;
      const isOurs = service !== undefined && hasSelector && service.spec?.type !== 'ExternalName';
      const groups = isOurs ? groupsOf(context, service) : [];
      const isHeadless = service?.spec?.clusterIP === 'None';
      const labels = { ...service?.metadata.labels, [headlessLabel]: isHeadless ? '' : undefined };
      await writeSlices(
        context,
        { key, manager, owner: service, ownerKind: serviceKind, groups, labels },
        call,
      );
      return undefined;
    };
  },
};

/** Mirrors Endpoints that users wrote for Services without a selector. */
export const endpointSliceMirroringController: Controller = {
  name: 'endpointslicemirroring',
  workers: 1,
  start: (context, queue) => {
    const services = context.informer<Service>(serviceKind);
    const endpoints = context.informer<Endpoints>(endpointsKind);
    const add = (object: KubeObject) => queue.add(keyOf(object));
    services.handle({ changed: add, deleted: add });
    endpoints.handle({ changed: add, deleted: add });
    watchSlices(context, mirrorManager, (key) => queue.add(key));
    return async (key, call) => {
      const service = services.get(key);
      const source = endpoints.get(key);
      const isMirrored =
        service !== undefined &&
        source !== undefined &&
        Object.keys(service.spec?.selector ?? {}).length === 0 &&
        source.metadata.labels?.[skipMirrorLabel] !== 'true' &&
        source.metadata.annotations?.[leaderAnnotation] === undefined;
      const groups = isMirrored ? mirroredGroups(source) : [];
      const owner = isMirrored ? source : undefined;
      const labels = isMirrored ? (source.metadata.labels ?? {}) : {};
      await writeSlices(
        context,
        { key, manager: mirrorManager, owner, ownerKind: endpointsKind, groups, labels },
        call,
      );
      return undefined;
    };
  },
};

function watchSlices(context: ControllerContext, by: string, add: (key: string) => void): void {
  const mine = (slice: EndpointSlice) => slice.metadata.labels?.[managedByLabel] === by;
  const owner = (slice: EndpointSlice) =>
    `${slice.metadata.namespace}/${slice.metadata.labels?.[serviceLabel]}`;
  context.informer<EndpointSlice>(endpointSliceKind).handle({
    changed: (slice, old) => {
      const view = (version: EndpointSlice) => [version.endpoints, version.metadata.labels];
      if (mine(slice) && (old === undefined || !deepEqual(view(old), view(slice)))) add(owner(slice));
    },
    deleted: (slice) => mine(slice) && add(owner(slice)),
  });
}

/** For Services that distribute endpoints by zones, a node's zone, size and readiness matter too. */
function watchTopology(context: ControllerContext, add: (key: string) => void): void {
  const services = context.informer<Service>(serviceKind);
  const all = () => {
    for (const service of services.list()) if (isTopologyAware(service)) add(keyOf(service));
  };
  context.informer<Node>(nodeKind).handle({
    changed: (node, old) => {
      if (old === undefined || topologyOf(old) !== topologyOf(node)) all();
    },
    deleted: all,
  });
}

/** Each family of a Service has slices of its own, with the pods that have such an address. */
function groupsOf(context: ControllerContext, service: Service): EndpointGroup[] {
  const nodes = isTopologyAware(service) ? context.informer<Node>(nodeKind).list() : [];
  const all = backends(context, service);
  return serviceFamilies(service).flatMap((addressType) => {
    const withAddress = all.filter((pod) => podAddress(pod, addressType) !== undefined);
    const groups = byPorts(service, withAddress).map(({ ports, pods }) => {
      const endpoints = pods.map((pod) => endpointOf(context, service, pod, addressType));
      return { addressType, ports, endpoints: withHints(service, endpoints, nodes) };
    });
    return groups.length === 0 ? [{ addressType, ports: [], endpoints: [] }] : groups;
  });
}

/** `serving` means that the pod is ready; `ready` also requires that it is not terminating (KEP-1672). */
function endpointOf(context: ControllerContext, service: Service, pod: Pod, addressType: IpFamily): Endpoint {
  const terminating = pod.metadata.deletionTimestamp !== undefined;
  const all = service.spec?.publishNotReadyAddresses === true;
  const serving = isReady(pod);
  const { nodeName } = pod.spec ?? {};
  const zone = context.informer<Node>(nodeKind).get(nodeName ?? '')?.metadata.labels?.[zoneLabel];
  return {
    addresses: [podAddress(pod, addressType) ?? ''],
    conditions: { ready: all || (serving && !terminating), serving, terminating },
    ...hostnameIn(service, pod),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(zone === undefined ? {} : { zone }),
    targetRef: targetRef(pod),
  };
}

function mirroredGroups(source: Endpoints): EndpointGroup[] {
  return (source.subsets ?? []).flatMap((subset) => {
    const ready = (subset.addresses ?? []).map((address) => ({ address, ready: true }));
    const unready = (subset.notReadyAddresses ?? []).map((address) => ({ address, ready: false }));
    const endpoints = [...ready, ...unready].slice(0, mirroredMax).map(
      ({ address, ready: isServing }): Endpoint => ({
        addresses: [address.ip],
        conditions: { ready: isServing },
        ...(address.hostname === undefined ? {} : { hostname: address.hostname }),
        ...(address.nodeName === undefined ? {} : { nodeName: address.nodeName }),
        ...(address.targetRef === undefined ? {} : { targetRef: address.targetRef }),
      }),
    );
    const ports = (subset.ports ?? []).map(({ name = '', port, protocol = 'TCP' }) => ({
      name,
      port,
      protocol,
    }));
    const families = new Set(endpoints.map(({ addresses }) => ipFamilyOf(addresses[0] ?? '')));
    return [...families].map((addressType) => ({
      addressType,
      ports,
      endpoints: endpoints.filter(({ addresses }) => ipFamilyOf(addresses[0] ?? '') === addressType),
    }));
  });
}

interface Wanted {
  readonly key: string;
  readonly manager: string;
  readonly owner: KubeObject | undefined;
  readonly ownerKind: KindInfo;
  readonly groups: readonly EndpointGroup[];
  /** The labels of the Service or the Endpoints, by which clients also find its slices. */
  readonly labels: Readonly<Record<string, string | undefined>>;
}

async function writeSlices(context: ControllerContext, wanted: Wanted, call: CallContext): Promise<void> {
  const { namespace, name } = splitKey(wanted.key);
  const client = context.client.for<EndpointSlice>(endpointSliceKind);
  const existing = context
    .informer<EndpointSlice>(endpointSliceKind)
    .inNamespace(namespace)
    .filter(
      ({ metadata }) =>
        metadata.labels?.[serviceLabel] === name &&
        metadata.labels[managedByLabel] === wanted.manager &&
        metadata.deletionTimestamp === undefined,
    );
  const reserved = { [serviceLabel]: name, [managedByLabel]: wanted.manager };
  const labels = Object.fromEntries(
    Object.entries({ ...wanted.labels, ...reserved }).filter(([, value]) => value !== undefined),
  );
  const isLabelled = ({ metadata }: EndpointSlice) => deepEqual(metadata.labels, labels);
  const { create, update, remove } = planSlices(existing, wanted.groups, sliceEndpointsMax, isLabelled);
  for (const { slice, endpoints } of update) {
    const metadata = { ...slice.metadata, labels };
    const record = prepareSteps(context, wanted, call);
    await client.update({ ...slice, metadata, endpoints }, call);
    record(slice.endpoints ?? [], endpoints);
  }
  for (const group of create) {
    if (wanted.owner === undefined) break;
    const metadata = {
      name: generateName(`${name}-`, context.world.random),
      generateName: `${name}-`,
      ...(namespace === undefined ? {} : { namespace }),
      labels,
      ownerReferences: [controllerReference(wanted.ownerKind, wanted.owner)],
    };
    const record = prepareSteps(context, wanted, call);
    await client.create(
      {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata,
        addressType: group.addressType,
        endpoints: [...group.endpoints],
        ports: [...group.ports],
      },
      call,
    );
    record([], group.endpoints);
  }
  for (const { metadata, endpoints = [] } of remove) {
    const record = prepareSteps(context, wanted, call);
    await unlessGone(
      client.delete({ namespace, name: metadata.name }, { preconditions: { uid: metadata.uid } }, call),
    );
    record(endpoints, []);
  }
}

/** Call it before a write. The result records the pods that the write has added or removed. */
function prepareSteps({ tracer }: ControllerContext, { key }: Wanted, { trace }: CallContext) {
  const timeMs = tracer?.nowMs();
  const { namespace, name: service } = splitKey(key);
  return (before: readonly Endpoint[], after: readonly Endpoint[]) => {
    for (const { subject, pod, isAdded, isLeaving } of endpointChanges(
      { namespace, service },
      before,
      after,
    )) {
      const kinds = isLeaving ? (['pod.evicted', 'pod.deleted'] as const) : (['pod.notReady'] as const);
      const cause = { subject: `pod/${namespace}/${pod}`, withinMs: podNewsMs, otherwise: true } as const;
      tracer?.step({
        kind: isAdded ? 'endpoint.added' : 'endpoint.removed',
        subject,
        text: `${isAdded ? 'adds' : 'removes'} ${pod} ${isAdded ? 'to' : 'from'} the ready endpoints of Service ${key}`,
        causes: (isAdded ? (['pod.ready'] as const) : kinds).map((kind) => ({ kind, ...cause })),
        timeMs,
        trace,
      });
    }
  };
}
