title: A node has gone quiet
topic: Nodes
level: 3
symptom: |
  Our monitoring says that the cluster has lost some of its capacity. The shop works, but some of its pods have moved.
  The data centre staff insist that all machines are on.
steps:
  - apply: manifests/web.yaml
  - wait: deployment web runs 2
  - stop: node-2
  - wait: node node-2 NotReady within 90s
check:
  - goal: The lost capacity is back.
    expect: node node-2 Ready
    otherwise: a node is missing or not ready
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
hints:
  - |
    Begin with `kubectl get nodes`.
  - |
    The conditions in `kubectl describe node node-2` show which component has stopped reporting. `kubelab status`
    lists the components of the cluster.
  - |
    The component `node-2` is the kubelet of that node. Start it.
solution: |
  kubelab start node-2
right:
  - kubelab start node-2 --whole-node
wrong:
  - kubectl uncordon node-2
explanation: |
  The kubelet on node-2 was stopped. The control plane cannot distinguish that from a failed machine, so it tainted
  the node and replaced its pods elsewhere. The old pods stayed Terminating, because only their kubelet can confirm
  that they have stopped. Pods do not move back afterwards. On a real machine, begin with `systemctl status kubelet`
  and `journalctl -u kubelet`.
