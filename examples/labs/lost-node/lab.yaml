title: The lost node
goal: >-
  A whole node goes down, with its kubelet, kube-proxy and pods. Kubernetes detects the failure, replaces the pods on
  another node and removes the old addresses from the Service. When the node comes back, no pod runs twice.
show: [controller-manager, scheduler, kubelet, nodes, pods, services]
look:
  - kubectl get nodes -w
  - kubectl get pods -o wide -w -n lost-node
  - kubectl get endpointslices -w -n lost-node
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: lost-node } }
  - apply: web.yaml
  - wait: pods lost-node/web ready 3
  - fault: { kind: kill, target: node-2, wholeNode: true }
    as: machine
    lesson:
      highlight: [node/node-2, controller-manager]
      explain: >-
        A Deployment has three pods on two nodes. Next, node-2 goes down, as if someone had pulled its plug.
      ask: Which component notices first, and what must happen before new pods start on node-1?
      answer: >-
        The controller-manager notices that the kubelet is gone, and marks the node as NotReady. It taints the node, waits for the pods'
        tolerationSeconds, and deletes them. Only then does the ReplicaSet create replacements. The Service stops using the old addresses
        earlier, as soon as the pods count as not ready.
  - expect: node node-2 NotReady within 30s
  - expect: pods lost-node/web ready 3 within 60s
  - expect: pods lost-node/web ready 0 on node-2 within 10s
  - expect: writes go on for 1s
  - heal: machine
    lesson:
      highlight: [node/node-2]
      explain: All three pods run on node-1. Next, node-2 comes back. Its disk still has the state of the old pods.
      ask: How many pods will the Deployment have then?
      answer: >-
        Still three. The kubelet of node-2 learns from the API that its old pods are deleted, and does not start them again. Running pods
        do not move back by themselves.
  - wait: node node-2 Ready
  - expect: reschedule <= 60s
  - expect: lostWrites == 0
  - expect: pods lost-node/web count 3 within 30s
  - wait: verdict clean
