import { DiskError, type World } from '@kubelab/world';
import type { MachineUsage } from '../machine/machine.adapter.js';
import type { Signal, Threshold } from './eviction.js';

/** The node reports PIDPressure when more than this fraction of its PIDs is in use. */
const pidRatioMax = 0.9;

export interface PressureCondition {
  readonly type: 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
}

/** Measures the node's pressure conditions. */
export async function measurePressure(
  world: World,
  dependencies: {
    readonly dataDirectory: string;
    readonly usage: MachineUsage;
    readonly thresholds: readonly Threshold[];
  },
): Promise<PressureCondition[]> {
  const { availableMemoryBytes, processes, processesMax } = dependencies.usage;
  const thresholdBytesOf = (signal: Signal) =>
    dependencies.thresholds.find((threshold) => threshold.signal === signal)?.bytes ?? 0;
  const freeBytes = await readFreeDiskBytes(world, dependencies.dataDirectory);
  const pidRatio =
    processes === undefined || processesMax === undefined ? undefined : processes / processesMax;
  return [
    buildCondition('MemoryPressure', availableMemoryBytes < thresholdBytesOf('memory.available')),
    buildCondition(
      'DiskPressure',
      freeBytes === undefined ? undefined : freeBytes < thresholdBytesOf('nodefs.available'),
    ),
    buildCondition('PIDPressure', pidRatio === undefined ? undefined : pidRatio > pidRatioMax),
  ];
}

export async function readFreeDiskBytes(world: World, directory: string): Promise<number | undefined> {
  try {
    return await world.disk.freeBytes(directory);
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}

/** The reasons and messages of Kubernetes' kubelet. */
const conditionTexts = {
  MemoryPressure: {
    True: { reason: 'KubeletHasInsufficientMemory', message: 'kubelet has insufficient memory available' },
    False: { reason: 'KubeletHasSufficientMemory', message: 'kubelet has sufficient memory available' },
  },
  DiskPressure: {
    True: { reason: 'KubeletHasDiskPressure', message: 'kubelet has disk pressure' },
    False: { reason: 'KubeletHasNoDiskPressure', message: 'kubelet has no disk pressure' },
  },
  PIDPressure: {
    True: { reason: 'KubeletHasInsufficientPID', message: 'kubelet has insufficient PID available' },
    False: { reason: 'KubeletHasSufficientPID', message: 'kubelet has sufficient PID available' },
  },
};

function buildCondition(
  type: PressureCondition['type'],
  isUnderPressure: boolean | undefined,
): PressureCondition {
  if (isUnderPressure === undefined) {
    const reason = `Kubelet${type.replace('Pressure', '')}NotMeasured`;
    return {
      type,
      status: 'Unknown',
      reason,
      message: 'kubelet cannot measure this resource on this machine',
    };
  }
  const status = isUnderPressure ? 'True' : 'False';
  return { type, status, ...conditionTexts[type][status] };
}
