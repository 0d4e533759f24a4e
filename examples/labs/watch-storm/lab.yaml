title: The watch storm
goal: >-
  An apiserver stops, and all its watches (from kubelets, controllers and kubectl) break at the same moment. They
  resume on the other apiserver. Then that apiserver is killed too. No event is missed or delivered twice, and a
  Deployment that is scaled during the failover gets its pods.
show: [etcd-raft, apiserver, controller-manager, scheduler, kubelet]
look:
  - kubelab trace --follow --to apiserver-1 --kind watch # which clients connect, and their resourceVersion
  - kubelab verdict --follow # missed, repeated and reordered events, which all stay at 0
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: watch-storm } }
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: storm, namespace: watch-storm }
      spec:
        replicas: 1
        selector: { matchLabels: { app: storm } }
        template:
          metadata: { labels: { app: storm } }
          spec:
            terminationGracePeriodSeconds: 1
            containers: [{ name: echo, image: kubelab/echo }]
  - wait: pods watch-storm/storm ready 1
  - fault: { kind: stop, target: apiserver-0 }
    as: one
    lesson:
      highlight: [apiserver-0]
      explain: >-
        Kubelets and controllers do not poll for changes. They use watches: long-running requests over which an
        apiserver streams every change. Next, one of the two apiservers stops, and a Deployment is scaled at the same
        time.
      ask: How do the clients learn about changes that happen before they reconnect?
      answer: >-
        Each client remembers the resourceVersion of the last event it saw, and resumes from there on the other
        apiserver. These versions are etcd revisions, so they mean the same on every apiserver.
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: storm, namespace: watch-storm }
      spec:
        replicas: 3
        selector: { matchLabels: { app: storm } }
        template:
          metadata: { labels: { app: storm } }
          spec:
            terminationGracePeriodSeconds: 1
            containers: [{ name: echo, image: kubelab/echo }]
  - expect: pods watch-storm/storm ready 3 within 30s
  - heal: one
  - wait: ready
  - fault: { kind: kill, target: apiserver-1 }
    lesson:
      highlight: [apiserver-1]
      explain: The first apiserver is running again. Next, the other one is killed, and all watches move a second time.
  - expect: writes go on for 2s
  - wait: ready
  - expect: watchResumeGap <= 30s
  - expect: lostWrites == 0
  - wait: verdict clean
