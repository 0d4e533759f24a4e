title: The kubelet that went back in time
goal: >-
  Based on Kubernetes issue 59848, from 2018. A StatefulSet guarantees that at most one copy of each pod runs. A
  kubelet that restarts and reads a stale pod list breaks that guarantee.
verdict: false
show: [apiserver, kubelet, nodes, pods]
look:
  - kubectl get pods -n stale-kubelet -o wide -w
  - kubelab chaos list
steps:
  - wait: ready
  - expect: component node-2 answers
  - wait: namespace stale-kubelet is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: stale-kubelet } }
  - apply: db.yaml
  - wait: pods stale-kubelet/db ready 1 on node-1
  - fault: { kind: api, effect: staleList, user: "system:node:node-1", resource: pods, anyVersion: true }
    as: list
    lesson:
      highlight: [node-1, pod/db]
      explain: >-
        You move the database pod db-0 from node-1 to node-2, and then restart the kubelet on node-1. The kubelet
        lists its pods with `resourceVersion=0`, which accepts data of any age. The apiserver that responds has not
        seen the move yet.
      ask: How many copies of db-0 will run, and how many will kubectl show?
      answer: >-
        Two copies run, but kubectl shows one. A kubelet does not remember its resourceVersion across a restart, so it
        trusts the stale list and starts the deleted pod. Two databases with the same identity can corrupt their data.
      look:
        - kubectl get pods -n stale-kubelet -o wide # "node-2"
        - kubectl get events -n stale-kubelet -o wide # the last start is on "node-1"
  - patch:
      object: statefulset/db
      namespace: stale-kubelet
      merge: { spec: { template: { spec: { nodeSelector: { kubernetes.io/hostname: node-2 } } } } }
    change: moves db-0 from node-1 to node-2
  - wait: pods stale-kubelet/db ready 1 on node-2
  - wait: pod stale-kubelet/db-0 runs on 1 node
  - fault: { kind: api, effect: holdWatch, user: "system:node:node-1", resource: pods }
    as: watch
  - fault: { kind: restart, target: node-1 }
    change: restarts the kubelet on node-1, which gets a pod list from before the move
  - wait: pod stale-kubelet/db-0 runs on 2 nodes
    symptom: db-0 runs twice
  - expect: pod stale-kubelet/db-0 runs on 2 nodes for 3s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: Could `kubectl delete pod db-0` remove the extra copy?
      answer: >-
        No, it would delete the correct copy. The extra copy has no API object, and the lab found it only by asking
        each node.
      look:
        - kubelab incidents # "db-0 runs twice"
  - heal: list
    change: lets the apiserver catch up
    lesson:
      highlight: [apiserver, node-1]
      explain: >-
        The apiserver catches up.
      ask: Does node-1 need another restart?
      answer: >-
        No. The kubelet learns that the pod was deleted, and stops it. Anything that the extra copy wrote remains.
  - heal: watch
  - wait: pod stale-kubelet/db-0 runs on 1 node
    recovery: db-0 runs once
  - patch:
      object: statefulset/db
      namespace: stale-kubelet
      merge: { spec: { template: { spec: { nodeSelector: { kubernetes.io/hostname: node-1 } } } } }
    lesson:
      highlight: [apiserver, node-1]
      explain: >-
        Now try to prevent the outage. The lab repeats the move, the lag and the restart. This time the kubelet lists
        pods without a resourceVersion, as kubelab's kubelet normally does.
      ask: Why does that help?
      answer: >-
        To serve such a list, the apiserver must first catch up with etcd. The kubelet may have to wait, but it never
        gets stale data.
  - wait: pods stale-kubelet/db ready 1 on node-1
  - fault: { kind: api, effect: staleList, user: "system:node:node-1", resource: pods }
    as: list
  - patch:
      object: statefulset/db
      namespace: stale-kubelet
      merge: { spec: { template: { spec: { nodeSelector: { kubernetes.io/hostname: node-2 } } } } }
  - wait: pods stale-kubelet/db ready 1 on node-2
  - fault: { kind: api, effect: holdWatch, user: "system:node:node-1", resource: pods }
    as: watch
  - fault: { kind: restart, target: node-1 }
  - wait: ready
  - expect: pod stale-kubelet/db-0 runs on 1 node within 10s for 5s
  - heal: all
  - wait: ready
    lesson:
      explain: >-
        How the real bug differed: kubelab's kubelet always requests a current list. Here, a fault treats its request
        like the one in the report, and simulates the lagging apiserver. Next, the lab deletes everything it created.
