import type { GrpcClient, GrpcHandlers } from '../grpc/index.js';
import {
  bool,
  enumField,
  int,
  type Message,
  type MessageInput,
  message,
  messageList,
  nestedMessage,
  text,
  textList,
  textMap,
} from '../protobuf/index.js';

/*
 * The Container Storage Interface (container-storage-interface/spec, csi.v1) and the kubelet's plugin
 * registration (k8s.io/kubelet, pluginregistration/v1), as tables of field numbers. Only the calls and fields
 * that kubelab uses are listed; other fields are skipped when reading.
 *
 * A volume goes through these states, and back in reverse order:
 *
 *   createVolume -> controllerPublishVolume -> nodeStageVolume -> nodePublishVolume
 *   once            once for each node         once for each node  once for each pod
 *
 * - Every call is idempotent. After an error or a timeout the caller does not know the state, so it repeats
 *   the call or makes the opposite one.
 * - The caller makes one call at a time for a volume.
 * - The caller creates the staging folder and the parent of the target path. The driver creates the target
 *   path, and removes it again.
 * - Secrets are never logged.
 */

/** Capabilities are numbers, because drivers may have some that are newer than these tables. */
export const pluginService = { controller: 1 };
export const volumeExpansion = { online: 1 };
export const controllerCapability = {
  createDeleteVolume: 1,
  publishUnpublishVolume: 2,
  listVolumes: 3,
  cloneVolume: 7,
  expandVolume: 9,
  listVolumesPublishedNodes: 10,
};
export const nodeCapability = {
  stageUnstageVolume: 1,
  expandVolume: 3,
  singleNodeMultiWriter: 5,
  volumeMountGroup: 6,
};

const emptyMessage = message({});
const capabilityType = message({ type: int(1) });
const capability = message({ rpc: nestedMessage(1, () => capabilityType) });
const capabilities = message({ capabilities: messageList(1, () => capability) });
const pluginCapability = message({
  service: nestedMessage(1, () => capabilityType),
  volumeExpansion: nestedMessage(2, () => capabilityType),
});

const accessMode = message({
  mode: enumField(1, [
    'UNKNOWN',
    'SINGLE_NODE_WRITER',
    'SINGLE_NODE_READER_ONLY',
    'MULTI_NODE_READER_ONLY',
    'MULTI_NODE_SINGLE_WRITER',
    'MULTI_NODE_MULTI_WRITER',
    'SINGLE_NODE_SINGLE_WRITER',
    'SINGLE_NODE_MULTI_WRITER',
  ]),
});
export type AccessMode = Message<typeof accessMode>['mode'];
const mountVolume = message({ fsType: text(1), mountFlags: textList(2), volumeMountGroup: text(3) });
const volumeCapability = message({
  block: nestedMessage(1, () => emptyMessage),
  mount: nestedMessage(2, () => mountVolume),
  accessMode: nestedMessage(3, () => accessMode),
});
export type VolumeCapability = Message<typeof volumeCapability>;
export type VolumeCapabilityInput = MessageInput<typeof volumeCapability>;

const capacityRange = message({ requiredBytes: int(1), limitBytes: int(2) });
export type CapacityRange = Message<typeof capacityRange>;
const topology = message({ segments: textMap(1) });
const snapshotSource = message({ snapshotId: text(1) });
const volumeSource = message({ volumeId: text(1) });
const contentSource = message({
  snapshot: nestedMessage(1, () => snapshotSource),
  volume: nestedMessage(2, () => volumeSource),
});
const volume = message({
  capacityBytes: int(1),
  volumeId: text(2),
  volumeContext: textMap(3),
  contentSource: nestedMessage(4, () => contentSource),
});
const volumeStatus = message({ publishedNodeIds: textList(1) });
const listEntry = message({
  volume: nestedMessage(1, () => volume),
  status: nestedMessage(2, () => volumeStatus),
});
const confirmedCapabilities = message({ volumeCapabilities: messageList(2, () => volumeCapability) });
const optionalBool = message({ value: bool(1) });

const defineMethod = <Request, Response>(method: string, request: Request, response: Response) => ({
  path: `/csi.v1.${method}`,
  request,
  response,
});

/** The Identity service, which a driver serves on each of its sockets. */
export const identityCalls = {
  getPluginInfo: defineMethod(
    'Identity/GetPluginInfo',
    emptyMessage,
    message({ name: text(1), vendorVersion: text(2) }),
  ),
  getPluginCapabilities: defineMethod(
    'Identity/GetPluginCapabilities',
    emptyMessage,
    message({ capabilities: messageList(1, () => pluginCapability) }),
  ),
  probe: defineMethod(
    'Identity/Probe',
    emptyMessage,
    message({ ready: nestedMessage(1, () => optionalBool) }),
  ),
};

export const controllerCalls = {
  ...identityCalls,
  controllerGetCapabilities: defineMethod('Controller/ControllerGetCapabilities', emptyMessage, capabilities),
  createVolume: defineMethod(
    'Controller/CreateVolume',
    message({
      name: text(1),
      capacityRange: nestedMessage(2, () => capacityRange),
      volumeCapabilities: messageList(3, () => volumeCapability),
      parameters: textMap(4),
      volumeContentSource: nestedMessage(6, () => contentSource),
      mutableParameters: textMap(8),
    }),
    message({ volume: nestedMessage(1, () => volume) }),
  ),
  deleteVolume: defineMethod('Controller/DeleteVolume', message({ volumeId: text(1) }), emptyMessage),
  controllerPublishVolume: defineMethod(
    'Controller/ControllerPublishVolume',
    message({
      volumeId: text(1),
      nodeId: text(2),
      volumeCapability: nestedMessage(3, () => volumeCapability),
    }),
    message({ publishContext: textMap(1) }),
  ),
  controllerUnpublishVolume: defineMethod(
    'Controller/ControllerUnpublishVolume',
    message({ volumeId: text(1), nodeId: text(2) }),
    emptyMessage,
  ),
  validateVolumeCapabilities: defineMethod(
    'Controller/ValidateVolumeCapabilities',
    message({ volumeId: text(1), volumeCapabilities: messageList(3, () => volumeCapability) }),
    message({ confirmed: nestedMessage(1, () => confirmedCapabilities), message: text(2) }),
  ),
  listVolumes: defineMethod(
    'Controller/ListVolumes',
    message({ maxEntries: int(1), startingToken: text(2) }),
    message({ entries: messageList(1, () => listEntry), nextToken: text(2) }),
  ),
  controllerExpandVolume: defineMethod(
    'Controller/ControllerExpandVolume',
    message({ volumeId: text(1), capacityRange: nestedMessage(2, () => capacityRange) }),
    message({ capacityBytes: int(1), nodeExpansionRequired: bool(2) }),
  ),
};

/**
 * The kubelet's plugin registration calls, served on the driver's socket in `plugins_registry`. That socket
 * may also serve the Node service.
 */
export const registrationCalls = {
  getInfo: {
    path: '/pluginregistration.Registration/GetInfo',
    request: emptyMessage,
    response: message({ type: text(1), name: text(2), endpoint: text(3), supportedVersions: textList(4) }),
  },
  notifyRegistrationStatus: {
    path: '/pluginregistration.Registration/NotifyRegistrationStatus',
    request: message({ pluginRegistered: bool(1), error: text(2) }),
    response: emptyMessage,
  },
};

export const nodeCalls = {
  ...identityCalls,
  ...registrationCalls,
  nodeGetCapabilities: defineMethod('Node/NodeGetCapabilities', emptyMessage, capabilities),
  nodeGetInfo: defineMethod(
    'Node/NodeGetInfo',
    emptyMessage,
    message({
      nodeId: text(1),
      maxVolumesPerNode: int(2),
      accessibleTopology: nestedMessage(3, () => topology),
    }),
  ),
  nodeStageVolume: defineMethod(
    'Node/NodeStageVolume',
    message({
      volumeId: text(1),
      publishContext: textMap(2),
      stagingTargetPath: text(3),
      volumeCapability: nestedMessage(4, () => volumeCapability),
      secrets: textMap(5),
      volumeContext: textMap(6),
    }),
    emptyMessage,
  ),
  nodeUnstageVolume: defineMethod(
    'Node/NodeUnstageVolume',
    message({ volumeId: text(1), stagingTargetPath: text(2) }),
    emptyMessage,
  ),
  nodePublishVolume: defineMethod(
    'Node/NodePublishVolume',
    message({
      volumeId: text(1),
      publishContext: textMap(2),
      stagingTargetPath: text(3),
      targetPath: text(4),
      volumeCapability: nestedMessage(5, () => volumeCapability),
      readonly: bool(6),
      secrets: textMap(7),
      volumeContext: textMap(8),
    }),
    emptyMessage,
  ),
  nodeUnpublishVolume: defineMethod(
    'Node/NodeUnpublishVolume',
    message({ volumeId: text(1), targetPath: text(2) }),
    emptyMessage,
  ),
  nodeExpandVolume: defineMethod(
    'Node/NodeExpandVolume',
    message({
      volumeId: text(1),
      volumePath: text(2),
      capacityRange: nestedMessage(3, () => capacityRange),
      stagingTargetPath: text(4),
      volumeCapability: nestedMessage(5, () => volumeCapability),
      secrets: textMap(6),
    }),
    message({ capacityBytes: int(1) }),
  ),
};

export type ControllerClient = GrpcClient<typeof controllerCalls>;
export type ControllerPlugin = GrpcHandlers<typeof controllerCalls>;
export type NodeClient = GrpcClient<typeof nodeCalls>;
export type NodePlugin = GrpcHandlers<typeof nodeCalls>;

/**
 * Converts the access modes of a PV or PVC to a CSI access mode, as Kubernetes does for drivers without the
 * SINGLE_NODE_MULTI_WRITER capability.
 */
export function accessModeOf(modes: readonly string[] = []): AccessMode {
  if (modes.includes('ReadWriteMany')) return 'MULTI_NODE_MULTI_WRITER';
  return modes.includes('ReadOnlyMany') ? 'MULTI_NODE_READER_ONLY' : 'SINGLE_NODE_WRITER';
}

/**
 * Returns the identity service of a driver that has a controller, and expands volumes while they are used.
 */
export function createIdentityService(name: string): GrpcHandlers<typeof identityCalls> {
  return {
    getPluginInfo: () => ({ name, vendorVersion: '1' }),
    getPluginCapabilities: () => ({
      capabilities: [
        { service: { type: pluginService.controller } },
        { volumeExpansion: { type: volumeExpansion.online } },
      ],
    }),
    probe: () => ({ ready: { value: true } }),
  };
}
