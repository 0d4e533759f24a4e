import { containsIp, type KubeObject, knownKind, parseCidr, parseIp, type ServiceCIDR } from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import { withCondition } from '../../common/conditions.js';
import { protectWithFinalizer } from '../../common/protection.js';
import type { Controller, ControllerContext } from '../../controller.js';

const serviceCidrKind = knownKind('networking.k8s.io', 'v1', 'ServiceCIDR');
const addressKind = knownKind('networking.k8s.io', 'v1', 'IPAddress');
const finalizer = 'networking.k8s.io/service-cidr-finalizer';
/** Within this time, all apiservers have stopped allocating from a deleted range. */
const deletionGraceMs = 10_000;

const readyState = { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' };
const terminatingState = {
  status: 'False',
  reason: 'Terminating',
  message:
    'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
};

const isLive = ({ metadata }: ServiceCIDR) => metadata.deletionTimestamp === undefined;

/**
 * Marks ServiceCIDRs as ready, and blocks the deletion of a ServiceCIDR while it contains an allocated IP
 * that no other ServiceCIDR covers (KEP-1880).
 */
export const serviceCidrController: Controller = {
  name: 'service-cidr',
  workers: 1,
  start: (context, queue) => {
    const ranges = context.informer<ServiceCIDR>(serviceCidrKind);
    const enqueueAll = () => {
      for (const { metadata } of ranges.list()) queue.add(metadata.name);
    };
    ranges.addHandlers({ changed: enqueueAll });
    context.informer(addressKind).addHandlers({ deleted: enqueueAll });
    const isInUse = async (range: ServiceCIDR, callContext: CallContext) => {
      const remainingMs =
        Date.parse(range.metadata.deletionTimestamp ?? '') + deletionGraceMs - context.world.clock.nowMs();
      // The last check asks the apiserver, because the informer may lack an address.
      const addresses =
        remainingMs > 0
          ? context.informer(addressKind).list()
          : (await context.client.for(addressKind).list({}, callContext)).items;
      if (hasUncoveredAddresses(context, range, addresses)) {
        await setReadyCondition(context, range, terminatingState, callContext);
        return true;
      }
      if (remainingMs > 0) queue.addAfter(range.metadata.name, remainingMs);
      return remainingMs > 0;
    };
    const reconcileFinalizer = protectWithFinalizer(context, queue, {
      kind: serviceCidrKind,
      finalizer,
      isInUse,
    });
    return async (name, callContext) => {
      await reconcileFinalizer(name, callContext);
      const range = ranges.get(name);
      if (range !== undefined && isLive(range))
        await setReadyCondition(context, range, readyState, callContext);
      return undefined;
    };
  },
};

/** Whether the ServiceCIDR contains an allocated IP that would lie outside every remaining ServiceCIDR. */
function hasUncoveredAddresses(
  context: ControllerContext,
  range: ServiceCIDR,
  addresses: readonly KubeObject[],
): boolean {
  const liveRanges = context.informer<ServiceCIDR>(serviceCidrKind).list().filter(isLive);
  return addresses.some(
    ({ metadata: { name, labels } }) =>
      labels?.['ipaddress.kubernetes.io/managed-by'] === 'ipallocator.k8s.io' &&
      containsAddress(range, name) &&
      !liveRanges.some((other) => containsAddress(other, name)),
  );
}

function containsAddress({ spec }: ServiceCIDR, text: string): boolean {
  const address = parseIp(text);
  const cidrs = (spec?.cidrs ?? []).flatMap((cidr) => parseCidr(cidr) ?? []);
  return address !== undefined && cidrs.some((cidr) => containsIp(cidr, address));
}

async function setReadyCondition(
  { client, world }: ControllerContext,
  range: ServiceCIDR,
  state: typeof readyState,
  callContext: CallContext,
): Promise<void> {
  const currentCondition = range.status?.conditions?.find(({ type }) => type === 'Ready');
  if (currentCondition?.status === state.status && currentCondition.message === state.message) return;
  const conditions = withCondition([], { type: 'Ready', ...state }, world.clock.nowMs());
  const { name } = range.metadata;
  const applyPatch = {
    apiVersion: range.apiVersion,
    kind: range.kind,
    metadata: { name },
    status: { conditions },
  };
  const options = { fieldManager: 'service-cidr-controller', force: true, ...callContext };
  await ignoringNotFound(client.for(serviceCidrKind).patchStatus(range, 'apply', applyPatch, options));
}
