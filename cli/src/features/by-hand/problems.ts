// Diagnoses a cluster that the user assembles manually with `kubelab by-hand`. Each "problem" is a message
// for the user that includes the fix.

import { dependenciesOf, descriptionOf } from '@kubelab/topology';
import type { ClusterFacts, ComponentFacts } from './contract.js';
import { controlPlaneKinds, firstMemberName, firstNodeName } from './layout.js';
import { findTutorialProgress, startCommand } from './steps.js';

const isRunning = ({ pid }: ComponentFacts) => pid !== undefined;
const logCommand = ({ name, isStaticPod }: ComponentFacts) =>
  isStaticPod
    ? `kubelab kubectl logs -n kube-system ${name}-${firstNodeName}`
    : `kubelab by-hand log ${name}`;

/** Returns the observed state of one component. */
export function factsOf({ components }: ClusterFacts, name: string): ComponentFacts {
  const match = components.find((component) => component.name === name);
  if (match === undefined) throw new Error(`there are no facts about ${name}`);
  return match;
}

/** Returns all problems, causes before their consequences. Each sentence ends with the remedy. */
export function findProblems(facts: ClusterFacts): string[] {
  if (facts.adminCertDefect !== undefined) return [describeCertificateProblem(facts.adminCertDefect)];
  const { nextStep, skippedSteps } = findTutorialProgress(facts);
  const isInNextStep = ({ name }: ComponentFacts) => nextStep?.command.split(' ').includes(name) === true;
  const addedComponents = facts.components.filter(({ isAdded }) => isAdded);
  const problems = [
    ...facts.components.map(
      ({ certificateDefect }) => certificateDefect && describeCertificateProblem(certificateDefect),
    ),
    ...[...addedComponents, ...facts.components.filter(isInNextStep)].map(findPortProblem),
    findQuorumProblem(facts),
    ...addedComponents.map((component) => findProcessProblem(facts, component)),
    ...skippedSteps.map(
      ({ number, title, effectIfSkipped, command }) =>
        `step ${number} (${title}) was skipped, so ${effectIfSkipped}: '${command}'`,
    ),
  ];
  return [...new Set(problems.filter((problem) => problem !== undefined))];
}

/** Returns the reason why a component would not become ready if it were started now. */
export function findStartProblem(facts: ClusterFacts, component: ComponentFacts): string | undefined {
  const { name, kind, isAdded } = component;
  const defect = facts.adminCertDefect ?? component.certificateDefect;
  if (defect !== undefined) return describeCertificateProblem(defect);
  if (component.takenPort !== undefined) return findPortProblem(component);
  if (kind === 'etcd-raft')
    return isAdded || name === firstMemberName
      ? undefined
      : `${name} is not an etcd member yet and would be ignored: 'kubelab by-hand add-learner ${name}'`;
  // When the control plane runs as static pods, their kubelet must be allowed to start before any apiserver.
  if (name === firstNodeName && facts.components.some(({ isStaticPod }) => isStaticPod)) return undefined;
  return findDependencyProblem(facts, name, dependenciesOf(descriptionOf(kind)));
}

/** Returns the reason why these components would not become ready as static pods. */
export function findStaticPodProblem(
  facts: ClusterFacts,
  selectedComponents: readonly ComponentFacts[],
): string | undefined {
  const nonControlPlane = selectedComponents.find(({ kind }) => !controlPlaneKinds.includes(kind));
  if (nonControlPlane !== undefined)
    return `${nonControlPlane.name} is not a control plane component (${controlPlaneKinds.join(', ')})`;
  const unregisteredComponent = selectedComponents.find(({ isAdded }) => !isAdded);
  if (unregisteredComponent !== undefined)
    return `${unregisteredComponent.name} is not part of the cluster yet: '${startCommand(unregisteredComponent.name)}'`;
  if (!facts.components.some((component) => component.name === firstNodeName && isRunning(component)))
    return `static pods need a kubelet, and ${firstNodeName} is not running: '${startCommand(firstNodeName)}'`;
  // Treats the chosen components as running, because the kubelet will start them from their manifests.
  const components = facts.components.map((candidate) =>
    selectedComponents.includes(candidate) ? { ...candidate, pid: 0 } : candidate,
  );
  const problems = selectedComponents.map((component) =>
    findStartProblem({ ...facts, components }, component),
  );
  return problems.find((problem) => problem !== undefined) ?? findQuorumProblem({ components });
}

/**
 * Returns the reason why `dependent` (a component or command) cannot work: one of the component `kinds` that
 * it needs is not running, or etcd has no quorum.
 */
export function findDependencyProblem(
  facts: ClusterFacts,
  dependent: string,
  kinds: readonly string[],
): string | undefined {
  for (const kind of kinds) {
    const instances = facts.components.filter((component) => component.kind === kind);
    const [firstInstance] = instances;
    if (firstInstance !== undefined && !instances.some(isRunning))
      return `${dependent} needs ${kind === 'etcd-raft' ? 'etcd' : `an ${kind}`}, which is not running: '${restartCommand(firstInstance)}'`;
  }
  return kinds.length === 0 ? undefined : findQuorumProblem(facts);
}

export function findQuorumProblem({ components }: ClusterFacts): string | undefined {
  const voters = components.filter(
    ({ kind, isAdded, isLearner }) => kind === 'etcd-raft' && isAdded && !isLearner,
  );
  const quorumSize = Math.floor(voters.length / 2) + 1;
  const runningCount = voters.filter(isRunning).length;
  const stoppedVoter = voters.find((voter) => !isRunning(voter));
  if (stoppedVoter === undefined || runningCount >= quorumSize) return undefined;
  return `etcd has no quorum: it needs ${quorumSize} of ${voters.length} members and has ${runningCount}, so nothing can be written: '${restartCommand(stoppedVoter)}'`;
}

const restartCommand = ({ name, isStaticPod }: ComponentFacts) =>
  startCommand(isStaticPod ? firstNodeName : name);

function describeCertificateProblem(defect: string): string {
  return `${defect}: 'kubelab by-hand certificates' replaces missing and invalid files`;
}

function findPortProblem({ name, takenPort }: ComponentFacts): string | undefined {
  if (takenPort === undefined) return undefined;
  return `port ${takenPort}, which ${name} needs, is in use: stop the program that listens on it (see 'ss -ltnp'), or start over with another --port`;
}

function findProcessProblem(facts: ClusterFacts, component: ComponentFacts): string | undefined {
  const { name, pid, status, isStaticPod, isLearner, lastError } = component;
  if (pid === undefined && isStaticPod)
    return facts.components.some((other) => other.name === firstNodeName && isRunning(other))
      ? `${name} is not running. ${firstNodeName} restarts it with a growing back-off; see '${logCommand(component)}'`
      : `the kubelet that runs the static pods is not running: '${startCommand(firstNodeName)}'`;
  // A new learner that is not running yet is not a problem: starting it is the guide's next step.
  if (pid === undefined && isLearner && lastError === undefined) return undefined;
  if (pid === undefined)
    return `${name} is not running${lastError === undefined ? '' : ` (${lastError})`}: '${startCommand(name)}'`;
  if (status === undefined)
    return `${name} is running but not responding. It may be paused, or have certificates from another CA: 'kubelab by-hand kill ${name}', then start it`;
  if (status.ready || findQuorumProblem(facts) !== undefined) return undefined;
  return (
    findDependencyProblem(facts, name, dependenciesOf(descriptionOf(component.kind))) ??
    `${name} is not ready; if this persists, check its log: '${logCommand(component)}'`
  );
}
