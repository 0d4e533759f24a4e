import type { KubeObject, Node, NodeSystemInfo } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

const emptyInfo: NodeSystemInfo = {
  architecture: '',
  bootID: '',
  containerRuntimeVersion: '',
  kernelVersion: '',
  kubeProxyVersion: '',
  kubeletVersion: '',
  machineID: '',
  operatingSystem: '',
  osImage: '',
  systemUUID: '',
};

/** Kubernetes returns these required fields also for a Node that a test has created without them. */
function completeStatus(object: KubeObject): void {
  const { status } = object as Node;
  object.status = {
    ...status,
    daemonEndpoints: { kubeletEndpoint: { Port: status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0 } },
    nodeInfo: { ...emptyInfo, ...status?.nodeInfo },
  };
}

export const nodeStrategy: Strategy = {
  keepsStatus: true,
  prepareCreate: completeStatus,
  prepareUpdate: (object, _old, subresource) => {
    if (subresource === 'status') completeStatus(object);
  },
};
