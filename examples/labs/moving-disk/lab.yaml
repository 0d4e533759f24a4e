title: A disk moves, a local volume does not
goal: >-
  Two StatefulSets lose their node. One uses a cloud disk, and resumes on another node with its data once the failed
  node is marked as out of service. The other uses a local volume, and waits for its node.
tab: false
show: [controller-manager, cloud-controller-manager, kubelet, nodes, pods]
look:
  - kubectl get pods -o wide -w -n moving-disk
  - kubectl get volumeattachments -w
  - kubectl logs -n moving-disk on-disk-0 -c diary
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: moving-disk } }
  - apply: diaries.yaml
  - wait: pods moving-disk/on-disk ready 1 on node-2
  - wait: pods moving-disk/on-node ready 1 on node-2
  - fault: { kind: kill, target: node-2, wholeNode: true }
    as: machine
    lesson:
      highlight: [node/node-2]
      explain: >-
        Both pods run on node-2, and each has written the name of its node to its volume. on-disk-0 uses a disk that
        can be attached to any node. on-node-0 uses a directory on node-2. Next, node-2 goes down.
      ask: A Deployment would replace its pods within seconds. Will the StatefulSets do the same?
      answer: >-
        No. An unresponsive node may only be disconnected, and its pods may still be writing. A StatefulSet guarantees
        at most one pod with each name, so it waits until someone confirms that the old pod has stopped.
  - expect: node node-2 NotReady within 30s
  - expect: pods moving-disk/on-disk count 0 on node-1 for 7s
  - outOfService: node-2
    lesson:
      highlight: [pod/on-disk]
      explain: >-
        Next, the lab gives that confirmation, as an administrator would: `kubectl taint node node-2
        node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`
      ask: Which of the two pods runs again, and with which data?
      answer: >-
        Both are deleted and recreated. The disk is force-detached from node-2 and attached to node-1, where on-disk-0
        finds its file. on-node-0 stays Pending, because its volume exists only on node-2.
  - expect: pods moving-disk/on-disk ready 1 on node-1 within 60s
  - expect:
      object: pod/on-disk-0
      namespace: moving-disk
      path: .status.initContainerStatuses[0].state.terminated.message
      equals: node-2;node-1;
  - expect:
      object: pod/on-node-0
      namespace: moving-disk
      path: .status.conditions[0].reason
      equals: Unschedulable
      within: 30s
  - heal: machine
    lesson:
      highlight: [node/node-2]
      explain: Next, node-2 comes back, and its taint is removed.
      ask: Does on-disk-0 start on node-2 again? And what happens to on-node-0?
      answer: >-
        on-disk-0 stays on node-1. The kubelet of node-2 learns that its old pods are deleted, and it could not reach the disk anyway.
        on-node-0 starts on node-2 with its old data. It was down for as long as its node.
  - wait: node node-2 Ready
  - inService: node-2
  - expect: pods moving-disk/on-node ready 1 on node-2 within 60s
  - expect:
      object: pod/on-node-0
      namespace: moving-disk
      path: .status.initContainerStatuses[0].state.terminated.message
      equals: node-2;node-2;
  - expect: pods moving-disk/on-disk count 0 on node-2
  - wait: verdict clean
