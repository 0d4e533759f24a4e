title: The webhook that blocks its own recovery
goal: >-
  Based on an outage at Jetstack in 2019. An admission webhook has to approve every new pod, but it runs in a pod
  itself. Everything works until that pod is lost.
verdict: false
show: [apiserver, controller-manager, nodes, pods, services]
look:
  - kubectl get deployments -A
  - kubectl get validatingwebhookconfigurations
steps:
  - wait: ready
  - wait: namespace webhook-policy is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: webhook-policy } }
  - wait: namespace webhook-shop is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: webhook-shop } }
  - certificate: policy
    namespace: webhook-policy
  - apply: workloads.yaml
  - wait: deployment webhook-policy/policy runs 1
  - wait: service webhook-shop/shop answers
  - apply: strict.yaml
    change: registers a webhook that fails closed, also for its own namespace
    lesson:
      highlight: [apiserver, pod/policy]
      explain: >-
        An admission webhook is a server that the apiserver calls before it stores an object. You register the
        `policy` pod as a webhook for new pods. With `failurePolicy: Fail`, the apiserver rejects new pods while the
        webhook is unavailable. Then you add a pod to the shop.
      ask: Does the new pod start?
      answer: >-
        Yes. The webhook allows the pod, so the change appears to work.
      look:
        - kubectl logs -n webhook-policy deployment/policy # "allows CREATE"
  - sleep: 1s
  - patch: { object: deployment/shop, namespace: webhook-shop, merge: { spec: { replicas: 2 } } }
  - wait: deployment webhook-shop/shop runs 2
  - patch:
      object: deployment/policy
      namespace: webhook-policy
      merge: { spec: { template: { metadata: { annotations: { upgrade: first } } } } }
    change: upgrades the webhook, which terminates its only pod
    lesson:
      highlight: [controller-manager, service/policy]
      explain: >-
        Weeks later, an upgrade replaces first the webhook's pod and then the shop's pods. The old pods are terminated
        before new ones are created.
      ask: How long will the shop be down?
      answer: >-
        Until someone intervenes. The webhook's new pod needs the webhook's own approval. There are not even any
        Pending pods, and only the Events show why.
      look:
        - kubectl get events -n webhook-policy # "failed calling webhook"
        - kubelab why service/shop -n webhook-shop # fails: "webhook"
  - wait:
      object: deployment/policy
      namespace: webhook-policy
      path: .status.conditions[?(@.type=="ReplicaFailure")].reason
      equals: FailedCreate
    effect: the webhook's new pod is rejected because the webhook does not respond
  - patch:
      object: deployment/shop
      namespace: webhook-shop
      merge: { spec: { template: { metadata: { annotations: { upgrade: first } } } } }
  - wait: pods webhook-shop/shop count 0
  - wait: service webhook-shop/shop fails
    symptom: the shop gets no new pods
  - expect: pods webhook-policy/policy count 0 for 5s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: Would it help to roll the upgrade back?
      answer: >-
        No. The old version needs a new pod, too.
      look:
        - kubelab incidents # "webhook-policy/policy"
  - delete: validatingwebhookconfiguration/lab-policy
    change: deletes the webhook configuration
    lesson:
      highlight: [apiserver]
      explain: >-
        You delete the webhook configuration. The controller-manager backs off after each failure, so you also restart
        both Deployments.
      ask: Can a webhook block the deletion of its own configuration?
      answer: >-
        No. The apiserver never calls webhooks for webhook configurations, so this fix is always possible.
      look:
        - kubectl get pods -n webhook-shop # "Running"
  - patch:
      object: deployment/policy
      namespace: webhook-policy
      merge: { spec: { template: { metadata: { annotations: { upgrade: second } } } } }
  - wait: deployment webhook-policy/policy runs 1
  - patch:
      object: deployment/shop
      namespace: webhook-shop
      merge: { spec: { template: { metadata: { annotations: { upgrade: second } } } } }
  - wait: deployment webhook-shop/shop runs 2
  - wait: service webhook-shop/shop answers
    recovery: the shop responds again
  - apply: safe.yaml
    lesson:
      highlight: [pod/policy]
      explain: >-
        Now try to prevent the outage. You register the webhook again. It still fails closed, but it excludes its own
        namespace. Then all three pods are killed.
      ask: Do they come back this time?
      answer: >-
        Yes. The webhook's pod needs no approval, and once it runs, it approves the shop's pods. In production, also
        exclude kube-system, and run several replicas of the webhook.
      look:
        - kubectl get pods -n webhook-policy # "Running"
  - sleep: 1s
  - fault: { kind: podKill, namespace: webhook-policy, selector: app=policy, count: 1 }
  - fault: { kind: podKill, namespace: webhook-shop, selector: app=shop, count: 2 }
  - wait: pods webhook-policy/policy ready 1
  - wait: pods webhook-shop/shop ready 2
  - wait: service webhook-shop/shop answers
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: at Jetstack, the dependency cycle was longer. During a GKE upgrade, the Open
        Policy Agent webhook kept an apiserver unhealthy, and the nodes were replaced repeatedly. This lab's webhook
        has no policy, and in a browser tab it does not use TLS. Next, the lab deletes everything it created.
