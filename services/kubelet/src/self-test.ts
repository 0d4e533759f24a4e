import type { Container, Pod } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { OciRuntimeName } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { readMachine } from './machine/machine.adapter.js';
import { toLinuxContainerConfig, toLinuxSandboxConfig } from './pod/containers/linux-config.js';
import { type ContainerRuntime, RuntimeError } from './runtime/cri.js';
import { openRuntime, type RuntimeCondition } from './runtime/open.js';

const execTimeoutMs = 10_000;
const testName = 'proof';
/** A built-in image, which needs no registry. */
const image = 'kubelab/echo';
const container: Container = { name: testName, image, resources: { limits: { cpu: '1', memory: '128Mi' } } };
const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: testName },
  spec: { containers: [container] },
};

export interface SelfTestOptions {
  readonly log: Logger;
  /** Absolute, like imageDirectory. The caller removes it. */
  readonly dataDirectory: string;
  readonly imageDirectory: string;
  readonly ociRuntime: OciRuntimeName;
  readonly cgroupRoot: string | undefined;
  /** Whether to also test a command with a TTY. */
  readonly terminal: boolean;
}

/** The features that a node on this machine supports, besides running containers. */
export interface NodeCapabilities {
  /** The conditions that the Node would have. */
  readonly conditions: readonly RuntimeCondition[];
  /** Whether pods can have `hostUsers: false`. */
  readonly userNamespaces: boolean;
  /** Why exec with a TTY failed. Omitted if it worked or was not tested. */
  readonly terminalProblem?: string;
}

/**
 * Checks that this machine can run containers: starts a container as a kubelet does, runs a command in it,
 * and stops it. Rejects with RuntimeError if a step fails. The caller must run in its own network and pid
 * namespace, so that the node's interfaces and processes disappear when it exits. It must also remove the
 * node's cgroup.
 */
export async function selfTestContainers(world: World, options: SelfTestOptions): Promise<NodeCapabilities> {
  const { runtime, conditions, handlers } = await openRuntime({
    ...options,
    world,
    machine: readMachine(),
    runtime: 'namespace',
    network: 'loopback',
    nodeIp: '10.64.1.1',
    podCidr: '10.64.1.0/24',
    serviceCidr: '10.96.0.0/16',
  });
  const containerId = await startContainer(runtime);
  await assertExecWorks(runtime, containerId);
  const terminalProblem = options.terminal ? await tryTerminal(runtime, containerId) : undefined;
  await runtime.RemovePodSandbox(testName);
  return {
    conditions,
    userNamespaces: handlers.some(({ features }) => features?.userNamespaces === true),
    ...(terminalProblem === undefined ? {} : { terminalProblem }),
  };
}

async function startContainer(runtime: ContainerRuntime): Promise<string> {
  const sandbox = await runtime.RunPodSandbox({
    name: testName,
    namespace: 'default',
    uid: testName,
    hostNetwork: false,
    annotations: {},
    linux: toLinuxSandboxConfig(pod),
  });
  const containerId = await runtime.CreateContainer(sandbox.id, {
    name: testName,
    attempt: 0,
    image,
    command: ['sleep', '600'],
    args: [],
    workingDir: undefined,
    envs: {},
    mounts: [],
    annotations: {},
    linux: toLinuxContainerConfig(pod, container),
    stdin: false,
    stdinOnce: false,
    tty: false,
  });
  await runtime.StartContainer(containerId);
  return containerId;
}

async function assertExecWorks(runtime: ContainerRuntime, containerId: string): Promise<void> {
  const { exitCode, output, timedOut } = await runtime.ExecSync(
    containerId,
    ['echo', testName],
    execTimeoutMs,
  );
  if (timedOut)
    throw new RuntimeError(`a command in a container did not finish within ${execTimeoutMs / 1000} s`);
  if (exitCode !== 0 || !output.includes(testName))
    throw new RuntimeError(
      `a command in a container exited with ${exitCode}: ${output.trim() || 'no output'}`,
    );
}

/**
 * Returns why a command with a TTY fails, instead of rejecting: containers are useful without terminals.
 */
async function tryTerminal(runtime: ContainerRuntime, containerId: string): Promise<string | undefined> {
  try {
    const streams = await runtime.Exec(containerId, ['test', '-t', '0'], { tty: true });
    const exitCode = await streams.exited;
    streams.close();
    return exitCode === 0 ? undefined : `exit code ${exitCode}`;
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return error.message;
  }
}
