import { containsIp, parseCidr, parseIp } from '@kubelab/api';
import { type ComponentConfig, holdPortOffset, withoutDiskFaults } from '@kubelab/component';
import { descriptions, portOf, type RuntimeName } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { NodeVolumes } from '../power-loss/node-volumes.js';
import type { ContainerRuntime } from '../runtime/cri.js';
import type { NodeIpv6Config } from '../runtime/dual-stack.js';
import type { NetworkMode } from '../runtime/process/network.js';
import { NodeFaults } from './node-faults.js';

interface NodeConfig extends ComponentConfig {
  readonly dataDirectory: string;
  readonly nodeIp: string;
  readonly podCidr: string;
  readonly ipv6?: NodeIpv6Config | undefined;
  readonly network: NetworkMode;
  readonly runtime?: RuntimeName;
  readonly runtimeSocket?: string | undefined;
}

/**
 * Sets up fault injection for the node, and restores the faults that were active before a restart. Must be
 * called before the kubelet starts pods or connects to the API.
 */
export async function openNodeFaults(
  world: World,
  config: NodeConfig,
  runtime: ContainerRuntime,
): Promise<NodeFaults> {
  const localKind = config.runtime === 'namespace' ? 'namespace' : 'process';
  const runtimeKind = config.runtimeSocket === undefined ? localKind : 'remote';
  const powerLoss = await NodeVolumes.open({
    world: withoutDiskFaults(world),
    dataDirectory: config.dataDirectory,
    hasNamespaceRuntime: runtimeKind === 'namespace',
    hasRunningContainers: async () =>
      (await runtime.ListContainers()).some(({ state }) => state === 'CONTAINER_RUNNING'),
  });
  // The RPC ports of the node's components stay open during a partition, so that chaos-0 can heal it.
  const nodeComponents = descriptions.filter(({ container }) => container.ipLastByte === 'machine');
  const ports = new Set([
    config.listen.port,
    ...nodeComponents.map((kind) => portOf(kind, 'wire').containerPort),
  ]);
  // A stopped or paused component listens for start and resume requests on its port plus `holdPortOffset`, so
  // those ports stay open too.
  const faults = new NodeFaults({
    world: withoutDiskFaults(world),
    runtime,
    log: config.telemetry.log,
    dataDirectory: config.dataDirectory,
    runtimeKind,
    powerLoss,
    ranges: [config, config.ipv6 ?? []].flat().flatMap(rangesOf),
    sharesNetwork: config.network === 'loopback',
    controlPorts: [...ports]
      .flatMap((port) => [port, port + holdPortOffset])
      .filter((port) => port < 2 ** 16),
  });
  await faults.resume();
  return faults;
}

/** Returns the CIDRs that cover the node's pods and its IP. */
function rangesOf({ nodeIp, podCidr }: Pick<NodeConfig, 'nodeIp' | 'podCidr'>): string[] {
  const cidr = parseCidr(podCidr);
  const address = parseIp(nodeIp);
  if (address === undefined || (cidr !== undefined && containsIp(cidr, address))) return [podCidr];
  return [podCidr, `${nodeIp}/${address.version === 4 ? 32 : 128}`];
}
