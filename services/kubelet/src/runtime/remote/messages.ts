import {
  bool,
  bytes,
  enumField,
  int,
  int64,
  intList,
  type Message,
  type MessageInput,
  message,
  messageList,
  nestedMessage,
  text,
  textList,
} from '@kubelab/wire/protobuf';

/*
 * The messages of the Container Runtime Interface (k8s.io/cri-api, runtime.v1) as tables of field numbers,
 * with only the fields that the kubelet uses. Other fields are skipped when reading.
 */

const mapEntry = message({ key: text(1), value: text(2) });
/** A protobuf map has the format of a list of pairs. */
const mapField = (fieldNumber: number) => messageList(fieldNumber, () => mapEntry);

export type Pairs = readonly Message<typeof mapEntry>[];
export const toPairs = (record: Readonly<Record<string, string>>): Pairs =>
  Object.entries(record).map(([key, value]) => ({ key, value }));
export const fromPairs = (list: Pairs): Record<string, string> =>
  Object.fromEntries(list.map(({ key, value }) => [key, value]));

const intValue = message({ value: int(1) });
const namespaceModes = ['POD', 'CONTAINER', 'NODE', 'TARGET'] as const;
const namespaceOption = message({
  network: enumField(1, namespaceModes),
  pid: enumField(2, namespaceModes),
  ipc: enumField(3, namespaceModes),
  targetId: text(4),
});
const securityProfile = message({
  profileType: enumField(1, ['RuntimeDefault', 'Unconfined', 'Localhost']),
  localhostRef: text(2),
});
const supplementalGroupsPolicies = ['Merge', 'Strict'] as const;

const sandboxMetadata = message({ name: text(1), uid: text(2), namespace: text(3), attempt: int(4) });
const portMapping = message({
  protocol: enumField(1, ['TCP', 'UDP', 'SCTP']),
  containerPort: int(2),
  hostPort: int(3),
  hostIp: text(4),
});
const sandboxSecurity = message({
  namespaceOptions: nestedMessage(1, () => namespaceOption),
  privileged: bool(6),
  seccomp: nestedMessage(9, () => securityProfile),
});
const linuxSandbox = message({
  cgroupParent: text(1),
  securityContext: nestedMessage(2, () => sandboxSecurity),
  sysctls: mapField(3),
});
export const sandboxConfig = message({
  metadata: nestedMessage(1, () => sandboxMetadata),
  hostname: text(2),
  logDirectory: text(3),
  portMappings: messageList(5, () => portMapping),
  labels: mapField(6),
  annotations: mapField(7),
  linux: nestedMessage(8, () => linuxSandbox),
});
export type SandboxConfig = MessageInput<typeof sandboxConfig>;

const sandboxStates = ['SANDBOX_READY', 'SANDBOX_NOTREADY'] as const;
const sandbox = message({
  id: text(1),
  metadata: nestedMessage(2, () => sandboxMetadata),
  state: enumField(3, sandboxStates),
  createdAt: int64(4),
  labels: mapField(5),
  annotations: mapField(6),
});
export type Sandbox = Message<typeof sandbox>;
const podIp = message({ ip: text(1) });
const sandboxStatus = message({
  id: text(1),
  state: enumField(3, sandboxStates),
  network: nestedMessage(5, () => podIp),
});

const imageSpec = message({ image: text(1) });
const image = message({
  id: text(1),
  repoTags: textList(2),
  size: int(4),
  uid: nestedMessage(5, () => intValue),
  username: text(6),
  pinned: bool(8),
});
const authConfig = message({
  username: text(1),
  password: text(2),
  auth: text(3),
  serverAddress: text(4),
  identityToken: text(5),
  registryToken: text(6),
});

const resources = message({
  cpuPeriod: int(1),
  cpuQuota: int(2),
  cpuShares: int(3),
  memoryLimitInBytes: int(4),
});
const capability = message({ addCapabilities: textList(1), dropCapabilities: textList(2) });
const containerSecurity = message({
  capabilities: nestedMessage(1, () => capability),
  privileged: bool(2),
  namespaceOptions: nestedMessage(3, () => namespaceOption),
  runAsUser: nestedMessage(5, () => intValue),
  runAsUsername: text(6),
  readonlyRootfs: bool(7),
  supplementalGroups: intList(8),
  noNewPrivs: bool(11),
  runAsGroup: nestedMessage(12, () => intValue),
  maskedPaths: textList(13),
  readonlyPaths: textList(14),
  seccomp: nestedMessage(15, () => securityProfile),
  apparmor: nestedMessage(16, () => securityProfile),
  supplementalGroupsPolicy: enumField(17, supplementalGroupsPolicies),
});
const linuxContainer = message({
  resources: nestedMessage(1, () => resources),
  securityContext: nestedMessage(2, () => containerSecurity),
});
const containerMetadata = message({ name: text(1), attempt: int(2) });
const keyValue = message({ key: text(1), value: text(2) });
const mount = message({
  containerPath: text(1),
  hostPath: text(2),
  readonly: bool(3),
  propagation: enumField(5, [
    'PROPAGATION_PRIVATE',
    'PROPAGATION_HOST_TO_CONTAINER',
    'PROPAGATION_BIDIRECTIONAL',
  ]),
  recursiveReadOnly: bool(8),
  image: nestedMessage(9, () => imageSpec),
  imageSubPath: text(10),
});
export const containerConfig = message({
  metadata: nestedMessage(1, () => containerMetadata),
  image: nestedMessage(2, () => imageSpec),
  command: textList(3),
  args: textList(4),
  workingDir: text(5),
  envs: messageList(6, () => keyValue),
  mounts: messageList(7, () => mount),
  labels: mapField(9),
  annotations: mapField(10),
  logPath: text(11),
  stdin: bool(12),
  stdinOnce: bool(13),
  tty: bool(14),
  linux: nestedMessage(15, () => linuxContainer),
});
export type RemoteContainerConfig = MessageInput<typeof containerConfig>;

const containerStates = [
  'CONTAINER_CREATED',
  'CONTAINER_RUNNING',
  'CONTAINER_EXITED',
  'CONTAINER_UNKNOWN',
] as const;
const container = message({
  id: text(1),
  podSandboxId: text(2),
  metadata: nestedMessage(3, () => containerMetadata),
  image: nestedMessage(4, () => imageSpec),
  imageRef: text(5),
  state: enumField(6, containerStates),
  createdAt: int64(7),
  labels: mapField(8),
  annotations: mapField(9),
});
export type Container = Message<typeof container>;
const containerStatus = message({
  id: text(1),
  metadata: nestedMessage(2, () => containerMetadata),
  state: enumField(3, containerStates),
  createdAt: int64(4),
  startedAt: int64(5),
  finishedAt: int64(6),
  exitCode: int(7),
  imageRef: text(9),
  reason: text(10),
  message: text(11),
});
export type RemoteStatus = Message<typeof containerStatus>;

const intValueField = (fieldNumber: number) => nestedMessage(fieldNumber, () => intValue);
const statsAttributes = message({ id: text(1) });
const cpuUsage = message({ usageCoreNanoSeconds: intValueField(2) });
const memoryUsage = message({
  workingSetBytes: intValueField(2),
  usageBytes: intValueField(4),
  rssBytes: intValueField(5),
  pageFaults: intValueField(6),
  majorPageFaults: intValueField(7),
});
const filesystemUsage = message({ usedBytes: intValueField(3) });
const containerStats = message({
  attributes: nestedMessage(1, () => statsAttributes),
  cpu: nestedMessage(2, () => cpuUsage),
  memory: nestedMessage(3, () => memoryUsage),
  writableLayer: nestedMessage(4, () => filesystemUsage),
});
const interfaceUsage = message({
  name: text(1),
  rxBytes: intValueField(2),
  rxErrors: intValueField(3),
  txBytes: intValueField(4),
  txErrors: intValueField(5),
});
const networkUsage = message({ defaultInterface: nestedMessage(2, () => interfaceUsage) });
const linuxSandboxStats = message({ network: nestedMessage(3, () => networkUsage) });
const sandboxStats = message({
  attributes: nestedMessage(1, () => statsAttributes),
  linux: nestedMessage(2, () => linuxSandboxStats),
});

export type RemoteStats = Message<typeof containerStats>;
export type RemotePodStats = Message<typeof sandboxStats>;

const runtimeCondition = message({ type: text(1), status: bool(2), reason: text(3), message: text(4) });
const handlerFeatures = message({ recursiveReadOnlyMounts: bool(1) });
const runtimeHandler = message({ name: text(1), features: nestedMessage(2, () => handlerFeatures) });
export type RuntimeHandler = Message<typeof runtimeHandler>;
const runtimeFeatures = message({ supplementalGroupsPolicy: bool(1) });
const emptyMessage = message({});
const sandboxId = message({ podSandboxId: text(1) });
const containerId = message({ containerId: text(1) });
const labelFilter = (fieldNumber: number) => message({ labelSelector: mapField(fieldNumber) });

const defineMethod = <Request, RequestIn, Response, ResponseIn>(
  service: 'RuntimeService' | 'ImageService',
  name: string,
  request: MessageCodec<Request, RequestIn>,
  response: MessageCodec<Response, ResponseIn>,
) => ({ path: `/runtime.v1.${service}/${name}`, request, response });
type MessageCodec<Out, In> = { decode(bytes: Uint8Array): Out; encode(value: In): Buffer };

/** The calls of the interface that the kubelet needs. */
export const criMethods = {
  version: defineMethod(
    'RuntimeService',
    'Version',
    message({ version: text(1) }),
    message({ runtimeName: text(2), runtimeVersion: text(3) }),
  ),
  status: defineMethod(
    'RuntimeService',
    'Status',
    message({ verbose: bool(1) }),
    message({
      status: nestedMessage(1, () => message({ conditions: messageList(1, () => runtimeCondition) })),
      info: mapField(2),
      runtimeHandlers: messageList(3, () => runtimeHandler),
      features: nestedMessage(4, () => runtimeFeatures),
    }),
  ),
  runtimeConfig: defineMethod(
    'RuntimeService',
    'RuntimeConfig',
    emptyMessage,
    message({
      linux: nestedMessage(1, () => message({ cgroupDriver: enumField(1, ['SYSTEMD', 'CGROUPFS']) })),
    }),
  ),
  runPodSandbox: defineMethod(
    'RuntimeService',
    'RunPodSandbox',
    message({ config: nestedMessage(1, () => sandboxConfig), runtimeHandler: text(2) }),
    sandboxId,
  ),
  stopPodSandbox: defineMethod('RuntimeService', 'StopPodSandbox', sandboxId, emptyMessage),
  removePodSandbox: defineMethod('RuntimeService', 'RemovePodSandbox', sandboxId, emptyMessage),
  podSandboxStatus: defineMethod(
    'RuntimeService',
    'PodSandboxStatus',
    message({ podSandboxId: text(1), verbose: bool(2) }),
    message({ status: nestedMessage(1, () => sandboxStatus), info: mapField(2) }),
  ),
  listPodSandbox: defineMethod(
    'RuntimeService',
    'ListPodSandbox',
    message({ filter: nestedMessage(1, () => labelFilter(3)) }),
    message({ items: messageList(1, () => sandbox) }),
  ),
  createContainer: defineMethod(
    'RuntimeService',
    'CreateContainer',
    message({
      podSandboxId: text(1),
      config: nestedMessage(2, () => containerConfig),
      sandboxConfig: nestedMessage(3, () => sandboxConfig),
    }),
    containerId,
  ),
  startContainer: defineMethod('RuntimeService', 'StartContainer', containerId, emptyMessage),
  stopContainer: defineMethod(
    'RuntimeService',
    'StopContainer',
    message({ containerId: text(1), timeout: int(2) }),
    emptyMessage,
  ),
  removeContainer: defineMethod('RuntimeService', 'RemoveContainer', containerId, emptyMessage),
  listContainers: defineMethod(
    'RuntimeService',
    'ListContainers',
    message({ filter: nestedMessage(1, () => labelFilter(4)) }),
    message({ containers: messageList(1, () => container) }),
  ),
  containerStatus: defineMethod(
    'RuntimeService',
    'ContainerStatus',
    containerId,
    message({ status: nestedMessage(1, () => containerStatus) }),
  ),
  updateContainerResources: defineMethod(
    'RuntimeService',
    'UpdateContainerResources',
    message({ containerId: text(1), linux: nestedMessage(2, () => resources) }),
    emptyMessage,
  ),
  reopenContainerLog: defineMethod('RuntimeService', 'ReopenContainerLog', containerId, emptyMessage),
  execSync: defineMethod(
    'RuntimeService',
    'ExecSync',
    message({ containerId: text(1), cmd: textList(2), timeout: int(3) }),
    message({ stdout: bytes(1), stderr: bytes(2), exitCode: int(3) }),
  ),
  exec: defineMethod(
    'RuntimeService',
    'Exec',
    message({
      containerId: text(1),
      cmd: textList(2),
      tty: bool(3),
      stdin: bool(4),
      stdout: bool(5),
      stderr: bool(6),
    }),
    message({ url: text(1) }),
  ),
  attach: defineMethod(
    'RuntimeService',
    'Attach',
    message({ containerId: text(1), stdin: bool(2), tty: bool(3), stdout: bool(4), stderr: bool(5) }),
    message({ url: text(1) }),
  ),
  portForward: defineMethod(
    'RuntimeService',
    'PortForward',
    message({ podSandboxId: text(1), port: intList(2) }),
    message({ url: text(1) }),
  ),
  listContainerStats: defineMethod(
    'RuntimeService',
    'ListContainerStats',
    message({ filter: nestedMessage(1, () => labelFilter(3)) }),
    message({ stats: messageList(1, () => containerStats) }),
  ),
  listPodSandboxStats: defineMethod(
    'RuntimeService',
    'ListPodSandboxStats',
    message({ filter: nestedMessage(1, () => labelFilter(2)) }),
    message({ stats: messageList(1, () => sandboxStats) }),
  ),
  imageStatus: defineMethod(
    'ImageService',
    'ImageStatus',
    message({ image: nestedMessage(1, () => imageSpec) }),
    message({ image: nestedMessage(1, () => image) }),
  ),
  listImages: defineMethod(
    'ImageService',
    'ListImages',
    message({}),
    message({ images: messageList(1, () => image) }),
  ),
  removeImage: defineMethod(
    'ImageService',
    'RemoveImage',
    message({ image: nestedMessage(1, () => imageSpec) }),
    emptyMessage,
  ),
  pullImage: defineMethod(
    'ImageService',
    'PullImage',
    message({ image: nestedMessage(1, () => imageSpec), auth: nestedMessage(2, () => authConfig) }),
    message({ imageRef: text(1) }),
  ),
};
