import { defineComponent, memberList } from '../define-component.js';
import { groups } from '../groups.js';

/**
 * Describes how the etcd-raft component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const etcdRaft = defineComponent({
  kind: 'etcd-raft',
  about: 'An etcd member: stores all objects, and replicates each write to the other members with Raft.',
  main: 'services/etcd-raft/dist/src/main.js',
  instanceCount: (topology) => topology.etcdMembers,
  calledKinds: ['etcd-raft'],
  identity: { groups: [groups.etcdMembers] },
  ports: {
    wire: { hostPortOffset: 21, containerPort: 2380 },
    // For etcdctl and other clients of etcd (gRPC).
    client: { hostPortOffset: 61, containerPort: 2379 },
  },
  flags: (context) => ({
    'data-dir': context.dataDirectory,
    'initial-cluster': memberList(context.peers('etcd-raft')),
    'initial-cluster-state': context.instanceSettings.joins && 'existing',
    'wait-for-members': true,
    'remote-restore': context.topology.containers === true || undefined,
    'listen-client': context.listenAddress('client'),
    timings: context.settings.timings,
    strict: context.settings.strict,
    'elect-on-disconnect': context.settings.electOnDisconnect,
  }),
  process: {
    semiSpaceMiB: 4,
    heapGrowthPercent: 50,
    // glibc puts large blocks into the free top of its heap if they fit, even above its mmap threshold. The
    // store holds such blocks for a long time, so the heap would keep growing. Less padding avoids that, and
    // costs a few per cent of CPU time.
    allocator: { MALLOC_TOP_PAD_: '16384' },
  },
  container: { ipLastByte: 20, hasDataVolume: true },
  appearance: { zone: 'store', colour: 'yellow' },
});
