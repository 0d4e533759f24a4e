import assert from 'node:assert/strict';
import type { OciRuntimeName } from '@kubelab/topology';
import { messageOf } from '@kubelab/world/helpers';
import type { Test } from 'tap';
import { findOciRuntimes } from '../../src/runtime/namespace/host/oci-runtimes.js';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import type { Behaviour } from './behaviour.js';
import { centralLogs } from './behaviours/central-logs.js';
import { confinement } from './behaviours/confinement.js';
import { fileBehaviours } from './behaviours/files.js';
import { imageSettings } from './behaviours/image-settings.js';
import { isolationBehaviours } from './behaviours/isolation.js';
import { lifecycleBehaviours } from './behaviours/lifecycle.js';
import { limitBehaviours } from './behaviours/limits.js';
import { processBehaviours } from './behaviours/processes.js';
import { podSettingBehaviours } from './behaviours/settings.js';
import { usageBehaviours } from './behaviours/usage.js';
import { volumeOwnership } from './behaviours/volume-ownership.js';
import { hasContainerd } from './containerd.js';
import { type RuntimeUnderTest, TestNode, world } from './harness.js';
import { nodeFacilities } from './node-facilities.js';
import { skipCgroupTests } from './without-cgroups.js';

/**
 * All test cases of the runtime suite, which checks that pods behave the same with every container runtime.
 */
export const behaviours: readonly Behaviour[] = [
  ...lifecycleBehaviours,
  ...fileBehaviours,
  ...processBehaviours,
  ...imageSettings,
  ...volumeOwnership,
  ...nodeFacilities,
  ...podSettingBehaviours,
  ...isolationBehaviours,
  ...confinement,
  ...limitBehaviours,
  ...usageBehaviours,
  ...centralLogs,
];
/** The number of concurrent cases. Most cases spend most of their time waiting. */
const concurrency = 6;

/** Tests all behaviours with one runtime on one node, several at a time. */
export async function runSuite(
  t: Test,
  runtime: RuntimeUnderTest,
  ociRuntime?: OciRuntimeName,
): Promise<void> {
  const node = await TestNode.start(runtime, ociRuntime);
  t.teardown(() => node.destroy());
  // The test runner stops overdue tests with a signal. The node must be removed in that case too.
  process.once('SIGTERM', () => void node.destroy().finally(() => process.exit(1)));
  const { noLimitsReason } = node;
  if (noLimitsReason !== undefined) skipCgroupTests(t, noLimitsReason);
  const supportedBehaviours = behaviours.filter(
    (behaviour) =>
      behaviour.unsupportedBy?.[runtime] === undefined &&
      (noLimitsReason === undefined || !limitBehaviours.includes(behaviour)),
  );
  const queue = [...supportedBehaviours];
  const runWorker = async () => {
    for (let testCase = queue.shift(); testCase !== undefined; testCase = queue.shift()) {
      const caseNode = node.forTestCase();
      try {
        await verifyBehaviour(testCase, caseNode);
        await caseNode.deletePods();
        t.pass(testCase.name);
      } catch (error) {
        t.fail(testCase.name, { found: messageOf(error) });
      }
    }
  };
  await Promise.all(Array.from({ length: concurrency }, runWorker));
}

/**
 * Runs the suite with the namespace runtime on the given OCI runtime, or skips it if prerequisites are
 * missing.
 */
export async function runNamespaceSuite(t: Test, ociRuntime: OciRuntimeName): Promise<void> {
  const isInstalled = (await findOciRuntimes(world)).some(({ name }) => name === ociRuntime);
  const missing = [...(await findNamespaceRuntimeProblems(world)), ...(isInstalled ? [] : [ociRuntime])];
  if (missing.length === 0) return runSuite(t, 'namespace', ociRuntime);
  t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
}

/**
 * Runs a test case. If the node's runtime is expected to reject the pod, waits for the rejection event
 * instead.
 */
async function verifyBehaviour(behaviour: Behaviour, node: TestNode): Promise<void> {
  const rejectionPattern = behaviour.rejectedBy?.[node.runtimeName];
  const { sinceContainerd } = behaviour;
  const isContainerdNewEnough =
    node.runtimeName === 'cri' && sinceContainerd !== undefined && hasContainerd(sinceContainerd);
  if (rejectionPattern === undefined || isContainerdNewEnough) return behaviour.run(node);
  const name = `refused-${behaviours.indexOf(behaviour)}`;
  const pod = behaviour.createRejectedPod?.(node, name);
  assert.ok(pod, `${behaviour.name} needs a refusedPod`);
  await pod.until(`refused: ${rejectionPattern}`, () =>
    pod.events().some((event) => rejectionPattern.test(event)),
  );
}
