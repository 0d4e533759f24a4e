title: An agent overloads the apiservers
goal: >-
  Based on the outage at OpenAI on 11 December 2024. A new agent on each node floods the API. Cached DNS records hide
  the damage for a while, and the rollback needs the same overloaded API. This lab slows down your cluster's API and
  interrupts its DNS.
verdict: false
tab: false
show: [apiserver, dns, nodes, pods, services]
look:
  - kubectl get pods -n overload -o wide
  - kubectl get flowschemas
steps:
  - wait: ready
  - wait: namespace overload is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: overload } }
  - apply: shop.yaml
  - apply: small-api.yaml
  - wait: service overload/shop answers
  - fault: { kind: link, from: apiserver, to: etcd-raft, messages: [store.range], delay: 400ms }
  - wait: api serves overload/daemonsets
  - apply: agent.yaml
    change: rolls out a telemetry agent to every node
    lesson:
      highlight: [apiserver, pod/agent]
      explain: >-
        Reads are slow here, as in a very large cluster. Each apiserver runs only three of this lab's requests at a
        time; API Priority and Fairness calls these slots seats. You roll out a telemetry agent to every node. Each
        agent lists pods in many parallel loops.
      ask: Will the shop's visitors notice?
      answer: >-
        No. The agents take all the seats, and other requests fail with status 429. But the DNS servers respond from
        their cache, so the shop finds its database, and the rollout looks healthy.
      look:
        - kubectl logs -n overload daemonset/agent # "times 429"
  - wait: api throttles overload/daemonsets
    effect: the agents leave no seat for other clients
  - expect: service overload/shop answers for 6s
  - fault: { kind: stop, target: dns }
    as: memory
    change: restarts the DNS servers, which clears their cache
    lesson:
      highlight: [dns, pod/shop]
      explain: >-
        No cache lasts forever. Next, the DNS servers restart and have to read the Services from the API again.
      ask: What happens to the shop?
      answer: >-
        It cannot find its database, although no pod has failed. The DNS servers compete with the agents, and get a
        seat only by chance.
      look:
        - kubectl logs -n overload deployment/shop # "failed"
  - heal: memory
  - wait: service overload/shop fails
    symptom: the shop cannot find its database
  - expect: api throttles overload/daemonsets within 30s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: The cause is known. Can the lab simply delete the DaemonSet?
      answer: >-
        Not easily: its DaemonSet requests also fail with 429. Your own kubectl works only because the system:masters
        group is exempt from the limit.
      look:
        - kubelab incidents # "the shop cannot find its database"
  - apply: emergency.yaml
    change: exempts the rollback from the request limit
    lesson:
      highlight: [apiserver]
      explain: >-
        You add emergency access: a FlowSchema that exempts the rollback from the request limit. Then you delete the
        agents.
      ask: Does the shop need a separate fix?
      answer: >-
        No. The DNS servers load the Services, and names resolve again. In production, emergency access has to exist
        before the outage.
  - delete: daemonset/agent
    namespace: overload
    change: deletes the agents
  - wait: pods overload/agent count 0
  - wait: service overload/shop answers within 90s
    recovery: the shop finds its database again
  - delete: flowschema/lab-emergency
  - apply: fair.yaml
    lesson:
      highlight: [apiserver, pod/agent]
      explain: >-
        Now try to prevent the outage. The agents get a priority level with its own seats. You roll them out again,
        and the DNS servers restart again.
      ask: Who gets 429 this time?
      answer: >-
        Only the agents. The API serves all other clients, and DNS recovers within seconds. You should also roll out
        in stages, and monitor the API between stages.
      look:
        - kubectl logs -n overload daemonset/agent # "times 429"
  - apply: agent.yaml
  - wait: { object: daemonset/agent, namespace: overload, path: .status.numberReady, atLeast: 1 }
  - expect: api serves overload/daemonsets for 6s
  - fault: { kind: restart, target: dns }
  - wait: ready
  - wait: service overload/shop answers
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: thousands of nodes overloaded OpenAI's apiservers. Here, a few seats and slow
        reads simulate that load, and a restart simulates expiring caches. OpenAI regained access by scaling down
        clusters, blocking access and scaling up the apiservers. Next, the lab deletes everything it created.
