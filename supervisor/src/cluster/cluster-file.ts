import {
  minorOf,
  oldestVersion,
  parseVersion,
  type Versioned,
  versionRange,
  versionText,
} from '@kubelab/api/version';
import { UsageError } from '@kubelab/terminal';
import { ociRuntimeNames, runtimeNames } from '@kubelab/topology';
import {
  DamagedDocumentError,
  DiskError,
  decodeDocument,
  encodeDocument,
  NewerFormatError,
  type World,
} from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import { type ClusterOptions, type PublishedPorts, proxyModes } from './cluster-options.js';
import { ipFamilyChoices } from './ip-families.js';
import { placements } from './placement.js';
import { parseStoredTopology } from './stored-topology.js';

/**
 * The newest format version of cluster.json. Format 2 adds instance numbers (`numbers`) and per-instance
 * settings (`own`), and format 3 allows a `kubernetesVersion` above 1.34. A cluster is written in the lowest
 * format that describes it.
 */
const latestFormat = 3;

/** Returns the paths of a cluster's files, which are all in its data directory. */
export function clusterPaths(dataDirectory: string) {
  return {
    clusterFile: `${dataDirectory}/cluster.json`,
    kubeconfig: `${dataDirectory}/kubeconfig`,
    pki: `${dataDirectory}/pki`,
    logs: `${dataDirectory}/logs`,
    /** This folder has the cluster.json, pki and kubeconfig of the Docker Compose cluster. */
    compose: `${dataDirectory}/compose`,
    supervisorPid: `${dataDirectory}/supervisor.pid`,
    supervisorLog: `${dataDirectory}/logs/supervisor.log`,
  };
}

/**
 * Returns the options of the cluster that was last started from this data directory,
 * or undefined if there was none.
 */
export async function readCluster(world: World, dataDirectory: string): Promise<ClusterOptions | undefined> {
  const { clusterFile } = clusterPaths(dataDirectory);
  let bytes: Uint8Array;
  try {
    bytes = await world.disk.readFile(clusterFile);
  } catch (error) {
    if (error instanceof DiskError && (error.code === 'notFound' || error.code === 'notDirectory'))
      return undefined;
    throw error;
  }
  const document = parseClusterFile(clusterFile, bytes);
  // The fields are documented in `ClusterOptions`. Optional fields with a wrong type are ignored.
  const hollowNodes = typeof document.hollowNodes === 'number' ? document.hollowNodes : 0;
  const schedulerConfig = typeof document.schedulerConfig === 'string' ? document.schedulerConfig : undefined;
  const dnsUpstream = typeof document.dnsUpstream === 'string' ? document.dnsUpstream : undefined;
  const runtime = runtimeNames.find((name) => name === document.runtime) ?? 'process';
  const proxyMode = proxyModes.find((name) => name === document.proxyMode);
  const ociRuntime = ociRuntimeNames.find((name) => name === document.ociRuntime);
  const placement = placements.find((name) => name === document.placement);
  const { containerRuntimeEndpoint: endpoint } = document;
  const remoteRuntimeOption = typeof endpoint === 'string' ? { containerRuntimeEndpoint: endpoint } : {};
  const ipFamilies = ipFamilyChoices.find((name) => name === document.ipFamilies) ?? 'ipv4';
  const containersOption = document.containers === true ? { containers: true } : {};
  const { port, nodes } = document;
  return {
    port,
    nodes,
    hollowNodes,
    schedulerConfig,
    dnsUpstream,
    dataDirectory,
    runtime,
    ipFamilies,
    ...remoteRuntimeOption,
    ...containersOption,
    ...(document.withoutHistory === true ? { withoutHistory: true } : {}),
    ...(document.byHand === true ? { byHand: true } : {}),
    ...(document.fromMachine === true ? { fromMachine: true } : {}),
    ...(typeof document.startedAtMs === 'number' ? { startedAtMs: document.startedAtMs } : {}),
    ...(isPublishedPorts(document.published) ? { published: document.published } : {}),
    ...(typeof document.members === 'number' ? { members: document.members } : {}),
    ...parseStoredTopology(document),
    ...parseStoredVersion(clusterFile, document.kubernetesVersion),
    ...(typeof document.advertiseAddress === 'string' ? { advertiseAddress: document.advertiseAddress } : {}),
    ...(typeof document.historyMiB === 'number' ? { historyMiB: document.historyMiB } : {}),
    ...(typeof document.historyHours === 'number' ? { historyHours: document.historyHours } : {}),
    ...(document.timings === 'kubernetes' ? { timings: document.timings } : {}),
    ...(document.strict === true ? { strict: true } : {}),
    ...(typeof document.endpointDelay === 'string' ? { endpointDelay: document.endpointDelay } : {}),
    ...(typeof document.auditPolicyFile === 'string' ? { auditPolicyFile: document.auditPolicyFile } : {}),
    ...(typeof document.electOnDisconnect === 'boolean'
      ? { electOnDisconnect: document.electOnDisconnect }
      : {}),
    ...(proxyMode === undefined ? {} : { proxyMode }),
    ...(ociRuntime === undefined ? {} : { ociRuntime }),
    ...(placement === undefined ? {} : { placement }),
  };
}

function parseStoredVersion(path: string, text: unknown): Versioned {
  if (text === undefined) return {};
  const kubernetesVersion = parseVersion(String(text));
  if (kubernetesVersion !== undefined) return { kubernetesVersion };
  throw new UsageError(
    `${path} specifies Kubernetes ${text}, but this release of kubelab supports ${versionRange}`,
  );
}

function isPublishedPorts(value: unknown): value is PublishedPorts {
  if (!isRecord(value)) return false;
  if ([value.prefix, value.address, value.folder ?? ''].some((text) => typeof text !== 'string'))
    return false;
  return isRecord(value.ports) && Object.values(value.ports).every((port) => typeof port === 'number');
}

function parseClusterFile(
  path: string,
  bytes: Uint8Array,
): Record<string, unknown> & { readonly port: number; readonly nodes: number } {
  try {
    const { port, nodes, ...rest } = decodeDocument(path, bytes, latestFormat);
    if (typeof port === 'number' && typeof nodes === 'number') return { ...rest, port, nodes };
    throw new DamagedDocumentError('the port or the number of nodes is missing');
  } catch (error) {
    if (error instanceof NewerFormatError) throw new UsageError(error.message);
    if (!(error instanceof DamagedDocumentError)) throw error;
    throw new DamagedClusterFile(path, error);
  }
}

/**
 * Thrown when cluster.json is damaged. The other files may be intact, so the user has
 * to decide whether to keep them.
 */
export class DamagedClusterFile extends UsageError {
  constructor(path: string, { message }: Error) {
    super(
      `${path} is not a valid cluster file (${message}); 'kubelab down --wipe' removes the cluster's directory`,
    );
  }
}

export async function writeCluster(world: World, cluster: ClusterOptions): Promise<void> {
  // These three options are determined at each start, so they are not stored.
  const { dataDirectory, egressSocket: _socket, cgroupRoot: _group, ...storedOptions } = cluster;
  const topologyFormat = storedOptions.numbers === undefined && storedOptions.own === undefined ? 1 : 2;
  const requiredFormat = minorOf(cluster) > oldestVersion.minor ? latestFormat : topologyFormat;
  const kubernetesVersion = cluster.kubernetesVersion && versionText(cluster.kubernetesVersion);
  await world.disk.writeFileAtomic(
    clusterPaths(dataDirectory).clusterFile,
    encodeDocument(requiredFormat, { ...storedOptions, kubernetesVersion }, 2),
  );
}
