// Builds the Node and Pod statuses that the fake kubelet (kubelet.ts) reports.

import { type Container, type Pod, timestamp } from '@kubelab/api';
import type { PodState } from '../contract.js';

export interface PodReport {
  readonly state: PodState;
  readonly exitCode?: number;
  readonly restarts?: number;
}

const hostIP = '192.0.2.1';
const phaseByState = {
  pending: 'Pending',
  unready: 'Running',
  ready: 'Running',
  succeeded: 'Succeeded',
  failed: 'Failed',
};

export function buildNodeConditions(isReady: boolean): object[] {
  const now = timestamp(Date.now());
  const rows = [
    ['MemoryPressure', 'False', 'KubeletHasSufficientMemory'],
    ['DiskPressure', 'False', 'KubeletHasNoDiskPressure'],
    ['PIDPressure', 'False', 'KubeletHasSufficientPID'],
    isReady ? ['Ready', 'True', 'KubeletReady'] : ['Ready', 'False', 'KubeletNotReady'],
  ];
  return rows.map(([type, status, reason]) => ({
    type,
    status,
    reason,
    message: reason,
    lastHeartbeatTime: now,
    lastTransitionTime: now,
  }));
}

export function buildDefaultNode(name: string): object {
  const capacity = { cpu: '4', memory: '8Gi', 'ephemeral-storage': '100Gi', pods: '110' };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' },
      annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' },
    },
    status: {
      capacity,
      allocatable: capacity,
      conditions: buildNodeConditions(true),
      nodeInfo: { kubeletVersion: 'v1.34.3', operatingSystem: 'linux', architecture: 'amd64' },
    },
  };
}

/** Returns a strategic merge patch of the pod's status. */
export function buildPodStatus(pod: Pod, report: PodReport, podIP: string): object {
  const now = timestamp(Date.now());
  const isReady = report.state === 'ready';
  const buildCondition = (type: string, isTrue: boolean) => {
    const status = isTrue ? 'True' : 'False';
    const unchangedCondition = pod.status?.conditions?.find(
      (old) => old.type === type && old.status === status,
    );
    return { type, status, lastTransitionTime: unchangedCondition?.lastTransitionTime ?? now };
  };
  const buildInitStatus = (container: Container) =>
    buildContainerStatus(
      container,
      container.restartPolicy === 'Always' ? report : { state: 'succeeded' },
      now,
    );
  return {
    phase: phaseByState[report.state],
    hostIP,
    hostIPs: [{ ip: hostIP }],
    ...(report.state === 'pending' ? {} : { podIP, podIPs: [{ ip: podIP }] }),
    startTime: pod.status?.startTime ?? now,
    conditions: [
      buildCondition('Initialized', true),
      buildCondition('Ready', isReady),
      buildCondition('ContainersReady', isReady),
    ],
    initContainerStatuses: pod.spec?.initContainers?.map(buildInitStatus),
    containerStatuses: pod.spec?.containers.map((container) => buildContainerStatus(container, report, now)),
  };
}

function buildContainerStatus(
  { name, image }: Container,
  { state, exitCode, restarts = 0 }: PodReport,
  now: string,
): object {
  const runningState = { running: { startedAt: now } };
  const buildTerminatedState = (code: number, reason: string) => ({
    terminated: { exitCode: code, reason, startedAt: now, finishedAt: now },
  });
  const containerStates = {
    pending: { waiting: { reason: 'ContainerCreating' } },
    unready: runningState,
    ready: runningState,
    succeeded: buildTerminatedState(0, 'Completed'),
    failed: buildTerminatedState(exitCode ?? 1, 'Error'),
  };
  return {
    name,
    image,
    imageID: '',
    ready: state === 'ready',
    started: containerStates[state] === runningState,
    restartCount: restarts,
    state: containerStates[state],
  };
}
