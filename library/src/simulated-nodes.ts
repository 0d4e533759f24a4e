import { configMapKind } from '@kubelab/api';
import {
  parsePodRules,
  podRulesConfigMap,
  type RunningHollowKubelet,
  startHollowKubelet,
} from '@kubelab/kubelet/hollow';
import { groups } from '@kubelab/pki';
import { type Disk, DiskError, readUserFile, UserFileError } from '@kubelab/world';
import type { ApplyContext } from './apply.js';
import { NamedOptionError } from './errors.js';
import { unreadableFileError } from './manifest-files.js';
import type { NodeOptions } from './nodes.js';
import type { CheckedOptions } from './options.js';
import type { PodRule } from './pod-rule.js';

const kubeletName = 'hollow-kubelet-0';
const nodeIp = '127.0.0.1';
/** The size limit for pod rules: half of the maximum size of a ConfigMap. */
const rulesBytesMax = 512 * 1024;

/** Starts the hollow kubelet, which simulates all nodes. It uses no socket, process or file. */
export function startSimulatedNodes(
  {
    world,
    credentials,
    componentConfig,
    apiserver,
    writeLog,
  }: NodeOptions & { writeLog(line: string): void },
  options: CheckedOptions,
): Promise<RunningHollowKubelet> {
  return startHollowKubelet(world, {
    ...componentConfig(
      'hollow-kubelet',
      kubeletName,
      credentials.inProcessIdentity(`kubelab:${kubeletName}`, [groups.hollowNodes]),
      nodeIp,
    ),
    apiservers: [apiserver],
    nodes: options.simulatedNodes,
    nodeIp,
    capacity: { cpu: '32', memory: '256Gi', 'ephemeral-storage': '1Ti', pods: '110' },
    tainted: options.nodes > 0,
    startDelayMs: 0,
    containerRestartBackoffMs: 1_000,
    withEvents: true,
    // Reports invalid rules. Otherwise a test that wrote the ConfigMap itself would time out without a hint.
    onInvalidRules: (message) => {
      if (options.logLevel === 'silent') writeLog(`kubelab: ${message.replaceAll(/\p{Cc}/gu, ' ')}\n`);
    },
  });
}

/** Writes the pod rules to their ConfigMap, and waits until the hollow kubelet has loaded them. */
export async function writePodRules(
  { client, until }: ApplyContext,
  kubelet: RunningHollowKubelet,
  rulesText: string,
): Promise<void> {
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: podRulesConfigMap,
    data: { rules: rulesText },
  };
  const { metadata } = await client
    .for(configMapKind)
    .patch(podRulesConfigMap, 'apply', configMap, { fieldManager: 'kubelab', force: true });
  const revision = Number(metadata.resourceVersion);
  await until('the simulated nodes have the pod rules', async () => kubelet.rulesRevision() >= revision);
}

/**
 * Validates pod rules, given as a list or a file path, and returns them as text. Throws ClusterOptionError.
 */
export async function loadPodRules(disk: Disk, rules: string | readonly PodRule[]): Promise<string> {
  const file = typeof rules === 'string' ? rules : undefined;
  if (file === undefined && !Array.isArray(rules))
    throw new NamedOptionError(
      'podRules',
      (name) => `${name} must be a list of rules, or the path of a file`,
    );
  try {
    const rulesText = file === undefined ? JSON.stringify(rules) : await readUserFile(disk, file);
    if (Buffer.byteLength(rulesText) > rulesBytesMax)
      throw new UserFileError({}, `the rules are larger than ${rulesBytesMax / 1024} KiB`);
    parsePodRules(rulesText);
    return rulesText;
  } catch (error) {
    if (error instanceof DiskError) throw unreadableFileError('podRules', error);
    if (!(error instanceof UserFileError)) throw error;
    const location = file === undefined ? {} : { file, line: error.line };
    throw new NamedOptionError(
      'podRules',
      (name) => `${name}: ${new UserFileError(location, error.reason).message}`,
    );
  }
}
