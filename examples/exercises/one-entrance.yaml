title: Connections through one node fail
topic: Nodes
level: 3
symptom: |
  Our load balancer distributes customers across the `web` node port on all nodes. Through one of the nodes, every
  connection fails. Yet all nodes and all pods are ready.
steps:
  - apply: manifests/web.yaml
  - apply: manifests/service.yaml
  - wait: deployment web runs 2
  - wait: service web answers
  - stop: kube-proxy-1
  - wait: service web fails
check:
  - goal: The Service web responds through every node.
    expect: service web answers
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The cluster itself is healthy.
    expect: ready
    otherwise: a component or node is not ready
hints:
  - |
    The Service works through other nodes, so its selector and its ports are right.
  - |
    A node is Ready if its kubelet is healthy. But a different component on the node handles Service traffic. `kubelab
    status` lists the components of the cluster.
  - |
    Start the kube-proxy that is stopped.
solution: |
  kubelab start kube-proxy-1
right:
  - kubelab start kube-proxy
wrong:
  - kubectl cordon node-1
explanation: |
  The kube-proxy on node-1 was stopped, which the node's conditions do not show. By default, kubelab's kube-proxy
  forwards connections itself, so they failed immediately. In Kubernetes, kube-proxy writes kernel rules, which stay
  in place after it stops. So the symptom appears later: the node still sends connections to deleted pods, and does
  not learn about new Services.
