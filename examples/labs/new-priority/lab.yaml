title: A default priority preempts production
goal: >-
  Based on an outage at Grafana Labs in July 2019. New pods get a default priority, but the existing pods have none. A
  single new pod is enough to preempt all production pods.
verdict: false
show: [scheduler, controller-manager, nodes, pods, services]
look:
  - kubectl get pods -n new-priority -o wide -w
  - kubectl get priorityclasses
steps:
  - wait: ready
  - expect: component node-1 answers
  - expect: component node-2 answers
  - wait: namespace new-priority is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: new-priority } }
  - apply: production.yaml
  - wait: deployment new-priority/production runs 2
  - wait: service new-priority/production answers
  - apply: classes.yaml
    change: adds a default PriorityClass, while the running pods keep priority 0
    lesson:
      highlight: [pod/production]
      explain: >-
        Two large production pods fill the two nodes they can use. They start slowly, so production can afford to lose
        only one at a time. You add two PriorityClasses: lab-high, and lab-medium as the default.
      ask: Which priority do the running pods have afterwards?
      answer: >-
        Still 0. A pod gets its priority once, when it is created.
      look:
        - kubectl get pods -n new-priority -o custom-columns=NAME:.metadata.name,PRIORITY:.spec.priority # " 0"
  - expect: service new-priority/production answers for 1s
  - apply: trial.yaml
    change: adds one large pod, which gets the default priority
    lesson:
      highlight: [scheduler, pod/trial]
      explain: >-
        You start one more large pod as a trial. It does not specify a priority, and no node has room for it. To make
        room, the scheduler can preempt (delete) pods with a lower priority.
      ask: How many pods will production lose?
      answer: >-
        Both. The trial pod preempts one. That pod's replacement is new, so it also gets the default priority, and it
        preempts the other production pod. Production is down until the replacement has started.
      look:
        - kubectl get events -n new-priority # "Preempted"
  - wait: pods new-priority/production ready 0
    effect: both production pods were preempted because of one trial pod
  - wait: service new-priority/production fails
    symptom: production has no ready pod
  # A preempted pod can still respond while it terminates, so wait for the replacement first.
  - wait: pods new-priority/production ready 1
  - wait: service new-priority/production answers
    recovery: one production pod has started
  - expect: pods new-priority/production ready 1 for 3s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: Why does the chain of preemptions stop with one pod Pending?
      answer: >-
        No pod with priority 0 is left, and pods with equal priority do not preempt each other.
      look:
        - kubelab incidents # "production has no ready pod"
  - delete: deployment/trial
    namespace: new-priority
    lesson:
      highlight: [pod/production]
      explain: >-
        You delete the trial Deployment to make room.
      ask: Is production safe now?
      answer: >-
        It has both pods again. But its priority is no higher than that of any trial pod, so if it loses its place on
        a node, it cannot take it back.
  - wait: deployment new-priority/production runs 2
  - patch:
      object: deployment/production
      namespace: new-priority
      merge: { spec: { template: { spec: { priorityClassName: lab-high } } } }
    lesson:
      highlight: [scheduler]
      explain: >-
        Now try to prevent the outage. You first give production the lab-high class, one pod at a time. Only then do
        you start the trial pod.
      ask: Which pod has to wait this time?
      answer: >-
        The trial pod. Assign a PriorityClass to your important workloads first, and set a default class last.
      look:
        - kubectl get pods -n new-priority -l app=trial # "Pending"
  - wait: deployment new-priority/production runs 2 within 90s
  - apply: trial.yaml
  - wait: pods new-priority/trial count 1
  - expect: pods new-priority/production ready 2 for 3s
  - expect: pods new-priority/trial ready 0
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: Grafana's nodes did not have enough CPU and memory for the large Cortex
        ingesters. Here, pod anti-affinity makes a node full, so that the lab works on any machine. Next, the lab
        deletes everything it created.
