title: The label that an upgrade removed
goal: >-
  Based on the outage at Reddit on 14 March 2023. The upgrade to Kubernetes 1.24 removed an old node label that a
  networking component still selected.
verdict: false
show: [controller-manager, nodes, pods, services]
look:
  - kubectl get nodes
  - kubectl get daemonsets,pods -n removed-label -o wide
steps:
  - wait: ready
  - expect: component node-1 answers
  - wait: namespace removed-label is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: removed-label } }
  - patch:
      object: node/node-1
      temporary: true
      merge:
        metadata:
          labels: { node-role.kubernetes.io/master: "", node-role.kubernetes.io/control-plane: "" }
  - apply: shop.yaml
  - wait: service removed-label/shop answers for 2s
  - patch:
      object: node/node-1
      temporary: true
      merge:
        metadata:
          labels: { node-role.kubernetes.io/master: null }
    change: removes the label node-role.kubernetes.io/master from node-1
    lesson:
      highlight: [node/node-1, pod/router]
      explain: >-
        Every page of the shop depends on the router pod, which someone set up years ago. node-1 has two labels for
        the same role: master, and the newer control-plane. You upgrade the cluster, which removes the old label.
      ask: No workload changes. Can the shop break?
      answer: >-
        Yes. The router DaemonSet selects the old label. It now has 0 desired pods and 0 running pods, so it even
        looks healthy.
      look:
        - kubectl get daemonsets -n removed-label # "node-role.kubernetes.io/master"
        - kubectl logs -n removed-label deployment/shop # "failed"
  - wait: pods removed-label/router count 0
    effect: the router DaemonSet selects no node and has no pods left
  - wait: service removed-label/shop fails
    symptom: every page of the shop returns an error
  - expect: pods removed-label/shop ready 1 for 3s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: Would restarting the shop help?
      answer: >-
        No. Its pod is ready and unchanged. The change was on a node, two steps away from the symptom.
      look:
        - kubelab incidents # "every page of the shop returns an error"
  - patch:
      object: node/node-1
      temporary: true
      merge:
        metadata:
          labels: { node-role.kubernetes.io/master: "" }
    change: puts the label back
    lesson:
      highlight: [node/node-1]
      explain: >-
        You put the label back.
      ask: Is the problem solved?
      answer: >-
        The router pod comes back, and the shop recovers. But the next upgrade would cause the same outage.
  - wait: service removed-label/shop answers
    recovery: the shop responds again
  - patch:
      object: daemonset/router
      namespace: removed-label
      merge:
        spec:
          template:
            metadata: { labels: { selects: control-plane } }
            spec:
              nodeSelector:
                { node-role.kubernetes.io/master: null, node-role.kubernetes.io/control-plane: "" }
    lesson:
      highlight: [pod/router]
      explain: >-
        Now try to prevent the outage. While the node has both labels, you switch the router to the new label. Then
        you repeat the upgrade.
      ask: How do you find such selectors before an upgrade?
      answer: >-
        Search the live objects for each name that the release notes list as removed. Searching your repository misses
        anything that was set up by hand.
      look:
        - kubectl get daemonsets -A # "node-role.kubernetes.io/control-plane"
  - wait: pods removed-label/selects=control-plane ready 1
  - wait: pods removed-label/router count 1
  - sleep: 2s
  - patch:
      object: node/node-1
      temporary: true
      merge:
        metadata:
          labels: { node-role.kubernetes.io/master: null }
  - expect: service removed-label/shop answers within 10s for 3s
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: at Reddit, the label selected Calico's route reflectors, so the routes between
        nodes disappeared with them. kubelab has no BGP, so a DaemonSet plays their role. Reddit restored a backup and
        recovered after 314 minutes. Next, the lab deletes everything it created.
