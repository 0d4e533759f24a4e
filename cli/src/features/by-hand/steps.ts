import type { ClusterFacts } from './contract.js';
import { controlPlaneKinds } from './layout.js';

/**
 * One step of the `kubelab by-hand` tutorial. Its number and title match a section of docs/start/by-hand.md.
 */
export interface Step {
  readonly title: string;
  /** Returns the next command to run, or undefined if the step is done. */
  readonly nextCommand: (facts: ClusterFacts) => string | undefined;
  /** The consequence of skipping the step. Absent for optional steps. */
  readonly effectIfSkipped?: string;
}

export const startCommand = (...names: readonly string[]): string =>
  `kubelab by-hand start ${names.join(' ')}`;

const nextStartCommand =
  (...names: readonly string[]): Step['nextCommand'] =>
  ({ components }) => {
    const missingComponents = components.filter(({ name, isAdded }) => names.includes(name) && !isAdded);
    return missingComponents.length === 0
      ? undefined
      : startCommand(...missingComponents.map(({ name }) => name));
  };

function nextBindingCommand({ objects }: ClusterFacts): string | undefined {
  if (objects?.hasBoundPod) return undefined;
  return objects?.hasNode
    ? 'kubelab by-hand binding | kubectl create -f -'
    : 'kubelab kubectl apply -f examples/by-hand/node.yaml';
}

function nextMemberCommand({ components }: ClusterFacts): string | undefined {
  const members = components.filter(({ kind }) => kind === 'etcd-raft');
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined)
    return learner.pid === undefined ? startCommand(learner.name) : `kubelab by-hand promote ${learner.name}`;
  const missingMember = members.find(({ isAdded }) => !isAdded);
  return missingMember && `kubelab by-hand add-learner ${missingMember.name}`;
}

function nextStaticPodCommand({ components }: ClusterFacts): string | undefined {
  const controlPlane = components.filter(({ kind, isAdded }) => isAdded && controlPlaneKinds.includes(kind));
  const isDone = controlPlane.length > 0 && controlPlane.every(({ isStaticPod }) => isStaticPod);
  return isDone ? undefined : 'kubelab by-hand static --all';
}

export const steps: readonly Step[] = [
  // Always done: the cluster's state can only be observed once the certificates exist.
  { title: 'Certificates', nextCommand: () => undefined },
  {
    title: 'The store',
    nextCommand: nextStartCommand('etcd-raft-0'),
    effectIfSkipped: 'no object can be stored',
  },
  { title: 'An apiserver', nextCommand: nextStartCommand('apiserver-0'), effectIfSkipped: 'there is no API' },
  { title: 'The dashboard', nextCommand: nextStartCommand('dashboard-0') },
  {
    title: 'A Deployment',
    nextCommand: ({ objects }) =>
      objects?.hasDeployment ? undefined : 'kubelab kubectl apply -f examples/by-hand/echo.yaml',
  },
  {
    title: 'The controller-manager',
    nextCommand: nextStartCommand('controller-manager-0'),
    effectIfSkipped: 'Deployments get no pods',
  },
  { title: 'A Binding', nextCommand: nextBindingCommand },
  {
    title: 'The scheduler',
    nextCommand: nextStartCommand('scheduler-0'),
    effectIfSkipped: 'pods are not scheduled',
  },
  { title: 'A kubelet', nextCommand: nextStartCommand('node-1'), effectIfSkipped: 'no pod runs' },
  {
    title: 'kube-proxy',
    nextCommand: nextStartCommand('kube-proxy-1'),
    effectIfSkipped: 'connections to Services are refused',
  },
  {
    title: 'DNS',
    nextCommand: nextStartCommand('dns-0'),
    effectIfSkipped: 'pods cannot resolve Service names',
  },
  {
    title: 'Three members',
    nextCommand: nextMemberCommand,
    effectIfSkipped: 'etcd fails if a single member fails',
  },
  {
    title: 'Two apiservers',
    nextCommand: nextStartCommand('apiserver-1', 'endpoint-0'),
    effectIfSkipped: 'kubectl fails if apiserver-0 fails',
  },
  {
    title: 'Standbys',
    nextCommand: nextStartCommand('controller-manager-1', 'scheduler-1'),
    effectIfSkipped: 'the controller-manager and the scheduler have no standby',
  },
  { title: 'Static pods', nextCommand: nextStaticPodCommand },
  { title: 'Clean up', nextCommand: () => 'kubelab down --wipe' },
];

export interface PendingStep extends Step {
  readonly number: number;
  readonly command: string;
}

/** Returns the step after the last completed one, and any required earlier steps that were skipped. */
export function findTutorialProgress(facts: ClusterFacts): {
  readonly nextStep: PendingStep | undefined;
  readonly skippedSteps: PendingStep[];
} {
  const commands = steps.map(({ nextCommand }) => nextCommand(facts));
  const lastDoneNumber = commands.lastIndexOf(undefined) + 1;
  const pendingSteps = steps.flatMap((step, index) => {
    const command = commands[index];
    return command === undefined ? [] : [{ ...step, number: index + 1, command }];
  });
  return {
    nextStep: pendingSteps.find(({ number }) => number > lastDoneNumber),
    skippedSteps: pendingSteps.filter(
      ({ number, effectIfSkipped }) => number < lastDoneNumber && effectIfSkipped !== undefined,
    ),
  };
}
