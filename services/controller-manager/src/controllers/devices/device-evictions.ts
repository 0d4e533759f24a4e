import {
  type DeviceRequestAllocationResult,
  type DeviceTaint,
  type DeviceTaintRule,
  type Pod,
  podKind,
  type ResourceResourceClaim as ResourceClaim,
  type ResourceSlice,
  sameStatus,
  servesKind,
  taintsDevice,
  tolerates,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import { withCondition } from '../../common/conditions.js';
import { deleteDisruptedPod } from '../../common/disrupt.js';
import type { ControllerContext } from '../../controller.js';
import { resourceClaimKind, resourceSliceKind, taintRuleKind } from '../../kinds.js';
import { isActive } from '../../pods.js';

interface DeviceUse {
  readonly pod: Pod;
  readonly device: DeviceRequestAllocationResult;
}

const never = Number.POSITIVE_INFINITY;
const disruptionReason = {
  reason: 'DeletionByDeviceTaintManager',
  message: 'Device Taint manager: deleting due to NoExecute taint',
};

/**
 * Evicts the pods that use a DRA device with a NoExecute taint, once their tolerations have expired. Returns
 * the time until the next toleration expires.
 */
export async function evictFromDevices(
  context: ControllerContext,
  callContext: CallContext,
): Promise<{ requeueAfterMs: number } | undefined> {
  const { world, events } = context;
  const rules = servesKind(world, taintRuleKind)
    ? context.informer<DeviceTaintRule>(taintRuleKind).list()
    : [];
  const slices = context.informer<ResourceSlice>(resourceSliceKind).list();
  const deviceUses = listDeviceUses(context);
  let evictionTimesMs = computeEvictionTimes(deviceUses, rules, slices);
  if ([...evictionTimesMs.values()].some((evictAtMs) => evictAtMs <= world.clock.nowMs())) {
    // A taint may have been removed since the informers saw it.
    const { client } = context;
    const liveRules =
      rules.length === 0
        ? []
        : (await client.for<DeviceTaintRule>(taintRuleKind).list({}, callContext)).items;
    const liveSlices = (await client.for<ResourceSlice>(resourceSliceKind).list({}, callContext)).items;
    evictionTimesMs = computeEvictionTimes(deviceUses, liveRules, liveSlices);
  }
  let requeueAfterMs = never;
  for (const [pod, evictAtMs] of evictionTimesMs) {
    const remainingMs = evictAtMs - world.clock.nowMs();
    if (remainingMs > 0) requeueAfterMs = Math.min(requeueAfterMs, remainingMs);
    else if (await deleteDisruptedPod(context, pod, disruptionReason, callContext))
      events.record(pod, {
        type: 'Normal',
        reason: 'DeviceTaintManagerEviction',
        message: 'Marking for deletion',
      });
  }
  for (const rule of rules) await reportProgress(context, rule, deviceUses, callContext);
  return requeueAfterMs === never ? undefined : { requeueAfterMs };
}

function computeEvictionTimes(
  deviceUses: readonly DeviceUse[],
  rules: readonly DeviceTaintRule[],
  slices: readonly ResourceSlice[],
): Map<Pod, number> {
  const driverTaints = collectDriverTaints(slices);
  const evictionTimesMs = new Map<Pod, number>();
  for (const { pod, device } of deviceUses) {
    const ruleTaints = rules.filter((rule) => taintsDevice(rule, device)).map(({ spec }) => spec.taint);
    for (const taint of [
      ...ruleTaints,
      ...(driverTaints.get(`${device.driver}/${device.pool}/${device.device}`) ?? []),
    ])
      evictionTimesMs.set(pod, Math.min(evictionTimesMs.get(pod) ?? never, toleratedUntilMs(device, taint)));
  }
  return evictionTimesMs;
}

function listDeviceUses(context: ControllerContext): DeviceUse[] {
  const claims = context.informer<ResourceClaim>(resourceClaimKind).list();
  return claims.flatMap(({ metadata, status }) =>
    (status?.reservedFor ?? []).flatMap(({ name, uid }) => {
      const pod = context.informer<Pod>(podKind).get(`${metadata.namespace}/${name}`);
      if (pod?.metadata.uid !== uid || !pod.spec?.nodeName || !isActive(pod)) return [];
      return (status?.allocation?.devices?.results ?? []).map((device) => ({ pod, device }));
    }),
  );
}

/** Returns the taints by `DRIVER/POOL/DEVICE`. Later generations of a pool replace earlier ones. */
function collectDriverTaints(slices: readonly ResourceSlice[]): Map<string, DeviceTaint[] | undefined> {
  const generationOf = ({ spec }: ResourceSlice) => Number(spec.pool.generation ?? 0);
  return new Map(
    slices
      .toSorted((a, b) => generationOf(a) - generationOf(b))
      .flatMap(({ spec: { driver, pool, devices = [] } }) =>
        devices.map(({ name, taints }) => [`${driver}/${pool.name}/${name}`, taints] as const),
      ),
  );
}

/** Returns the time at which the taint evicts the device's pod, or infinity if it never does. */
function toleratedUntilMs({ tolerations = [] }: DeviceRequestAllocationResult, taint: DeviceTaint): number {
  if (taint.effect !== 'NoExecute') return never;
  const toleratedSeconds = tolerations
    .filter((toleration) => tolerates(toleration, taint))
    .map(({ tolerationSeconds = never }) => Number(tolerationSeconds));
  return (Date.parse(taint.timeAdded ?? '') || 0) + Math.max(0, ...toleratedSeconds) * 1000;
}

/**
 * Updates a rule's EvictionInProgress condition. If the rule's effect is not NoExecute, the condition says
 * how many pods NoExecute would evict.
 */
async function reportProgress(
  { client, world }: ControllerContext,
  rule: DeviceTaintRule,
  deviceUses: readonly DeviceUse[],
  callContext: CallContext,
): Promise<void> {
  const taint = { ...rule.spec.taint, effect: 'NoExecute' };
  const affectedUses = deviceUses.filter(
    ({ device }) => taintsDevice(rule, device) && toleratedUntilMs(device, taint) < never,
  );
  const affectedPodCount = new Set(affectedUses.map(({ pod }) => pod)).size;
  const isNoExecute = rule.spec.taint.effect === taint.effect;
  const progressReason = affectedPodCount > 0 ? 'PodsPendingEviction' : 'Completed';
  const condition = {
    type: 'EvictionInProgress',
    status: isNoExecute && affectedPodCount > 0 ? 'True' : 'False',
    reason: isNoExecute ? progressReason : 'NoEffect',
    message: `Pods that ${isNoExecute ? 'await their eviction' : 'the effect NoExecute would evict'}: ${affectedPodCount}`,
    observedGeneration: rule.metadata.generation,
    lastTransitionTime: '',
  };
  const status = { conditions: withCondition(rule.status?.conditions, condition, world.clock.nowMs()) };
  if (!sameStatus(taintRuleKind, status, rule.status))
    await ignoringNotFound(client.for(taintRuleKind).updateStatus({ ...rule, status }, callContext));
}
