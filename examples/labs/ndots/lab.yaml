title: One name, four DNS queries
goal: >-
  Based on an outage at Zalando in January 2019. If a name has fewer than five dots, a pod first tries it with each of
  its search domains. That multiplies both the load on DNS and any DNS delay.
verdict: false
show: [dns, nodes, pods, services]
look:
  - kubelab trace --follow --to dns
  - kubectl get pods -n ndots
steps:
  - wait: ready
  - wait: namespace ndots is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: ndots } }
  - apply: services.yaml
  - apply: short-name.yaml
  - wait: service ndots/shop answers
  - sleep: 1s
  - fault: { kind: dns, target: dns, delay: 280ms, names: [payments] }
    lesson:
      highlight: [dns]
      explain: >-
        For each page, the shop calls `payments` with a timeout of one second. Next, DNS slows down: each response
        takes 280 ms.
      ask: Does the shop keep working?
      answer: >-
        Yes. The short name resolves with the first search domain, so one query is enough.
  - wait: service ndots/shop answers
  - apply: full-name.yaml
    change: configures the shop with the full name of payments, which has four dots
    lesson:
      highlight: [dns, pod/shop]
      explain: >-
        To avoid the search and reduce the load on DNS, you use the full name: `payments.ndots.svc.cluster.local`.
      ask: How many names will the pod look up?
      answer: >-
        At least four. With `ndots:5`, a name with four dots does not count as fully qualified, so the three search
        domains are tried first. Four times 280 ms is more than a second.
      look:
        - kubectl logs -n ndots deployment/shop # "no answer within 1 s"
  - wait: deployment ndots/shop runs 1
  - wait: service ndots/shop fails
    symptom: the shop's calls to payments time out
  - expect: service ndots/payments answers for 3s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: The log blames payments. Is that Service slow?
      answer: >-
        No, it responds immediately when called by IP address. The timeout expires before the shop has resolved that
        address.
      look:
        - kubelab incidents # "calls to payments time out"
  - apply: final-dot.yaml
    change: adds a dot to the end of the name
    lesson:
      highlight: [dns, pod/shop]
      explain: >-
        You add a dot to the end of the name. DNS stays slow.
      ask: What does one dot change?
      answer: >-
        It marks the name as fully qualified, so the pod skips the search domains and sends only one query.
  - wait: deployment ndots/shop runs 1
  - wait: service ndots/shop answers
    recovery: the shop responds again
  - apply: fewer-dots.yaml
    lesson:
      highlight: [pod/shop]
      explain: >-
        Now prevent the problem for all names at once: the pod sets `ndots` to 2 in its `dnsConfig`. You remove the
        trailing dot again.
      ask: Do short names still work?
      answer: >-
        Yes. Names with fewer than two dots still use the search domains, and longer names are first tried as they
        are. A DNS cache also helps.
  - wait: deployment ndots/shop runs 1
  - sleep: 1s
  - wait: service ndots/shop answers
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: at Zalando, the names were outside the cluster, and a spike in queries made
        CoreDNS run out of memory. Here, a fault slows down DNS, and a long cluster-internal name triggers the same
        search without internet access. Next, the lab deletes everything it created.
