import { addressList, defineComponent } from '../define-component.js';
import { ingressNodePorts } from '../node-ports.js';

/**
 * Describes how the cloud-controller-manager component runs as a process or a container, and how the
 * dashboard shows it (`appearance`). The `wire` port serves kubelab's RPC protocol between components. A
 * container with the address 'machine' shares a node's network. ../contract.ts documents all fields.
 */
export const cloudControllerManager = defineComponent({
  kind: 'cloud-controller-manager',
  about: 'Acts as the cloud provider: assigns load balancer addresses, serves Ingresses, and attaches disks.',
  main: 'services/cloud-controller-manager/dist/src/main.js',
  // In containers an instance shares a node's machine, so Ingresses need a standby in case that node fails.
  instanceCount: (topology) => (topology.containers === true && topology.nodes > 1 ? 2 : 1),
  usesLeaderElection: true,
  calledKinds: ['apiserver'],
  identity: { user: () => 'system:cloud-controller-manager' },
  ports: { wire: { hostPortOffset: 73, containerPort: 10_258 } },
  flags: (context) => {
    const nodeNames = context.peers('kubelet').map(({ name }) => name);
    return {
      apiserver: addressList(context.peers('apiserver')),
      'load-balancer-cidr': context.network.loadBalancerCidr,
      nodes: nodeNames.length === 0 ? undefined : nodeNames.join(','),
      'ingress-host': context.containerIp,
      'ingress-node-ports': context.topology.nodePorts && ingressNodePorts.join(','),
      'has-standby': context.peers('cloud-controller-manager').length > 1 || undefined,
      timings: context.settings.timings,
      strict: context.settings.strict,
      'endpoint-delay': context.settings.endpointDelay,
      'disk-dir': context.settings.diskDirectory,
      network: context.network.mode,
      'egress-socket': context.settings.egressSocket,
    };
  },
  process: { semiSpaceMiB: 1 },
  // The component shares a node's network to reach pods and load balancers. It needs the capabilities to
  // clone and delete disks, whose files may belong to any user.
  container: { ipLastByte: 'machine', capabilities: ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID'] },
  appearance: { zone: 'controllers', task: 'serves Ingresses', colour: 'magenta' },
});
