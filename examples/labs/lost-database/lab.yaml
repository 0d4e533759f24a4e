title: The application cannot find its database
goal: >-
  All pods are ready and the Service has endpoints, yet every page returns an error: the database's name does not
  resolve. The lab shows how to tell a DNS problem from a broken database, and that one DNS server is enough.
show: [dns, nodes, pods, services]
look:
  - kubectl logs -f -n lost-database -l app=shop
  - kubectl get pods,endpointslices -n lost-database
  - kubelab trace --follow --to dns
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: lost-database } }
  - apply: shop.yaml
  - wait: pods lost-database/db ready 1
  - wait: pods lost-database/shop ready 2
  - wait: service lost-database/shop answers
  - fault: { kind: dns, target: dns, answer: none, names: [db] }
    as: silence
    lesson:
      highlight: [dns, pod/shop]
      explain: >-
        For each visitor, a shop queries its database at http://db:5432. Next, the cluster's DNS servers stop
        responding to queries for this name.
      ask: What will `kubectl get pods` show? And what will visitors see?
      answer: >-
        All pods stay ready, because their probes do not use the database. Visitors get errors. The shop's log shows
        failed lookups or timeouts. It never shows a refused connection, which would point to a broken database.
  - expect: service lost-database/shop fails within 20s
  - expect: pods lost-database/shop ready 2
  - expect: pods lost-database/db ready 1
  - heal: silence
    lesson:
      highlight: [pod/shop]
      explain: >-
        The database itself is fine: its Service still has an endpoint. Next, the DNS servers respond again.
      ask: Does the shop need a restart?
      answer: >-
        No. It resolves the name for each connection. A program that caches an address or a failed lookup forever
        would need a restart.
  - expect: service lost-database/shop answers within 20s
  - fault: { kind: stop, target: dns-0 }
    as: server
    lesson:
      highlight: [dns-0]
      explain: The kube-dns Service has two DNS servers behind it. Next, one of them is stopped.
      ask: Will visitors notice?
      answer: >-
        No. The remaining server marks the stopped one as not ready in the Service's endpoints, and handles all
        queries.
  - expect: service lost-database/shop answers within 10s
  - expect: service lost-database/shop answers for 3s
  - heal: server
  - wait: ready
