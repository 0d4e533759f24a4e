title: etcd runs out of space
goal: >-
  Based on kops issue 4005, from 2017. etcd keeps the old versions of every object. When its database reaches the
  quota, the whole cluster stops accepting changes. This lab does that to your cluster.
verdict: false
show: [client, etcd-raft, apiserver, nodes, pods, services]
look:
  - kubectl get configmaps -n full-store
  - kubectl get pods -n full-store
steps:
  - wait: ready
  - wait: namespace full-store is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: full-store } }
  - apply: shop.yaml
  - wait: service full-store/shop answers
  - store: compact
    lesson:
      highlight: [etcd-raft]
      explain: >-
        The lab lowers the etcd quota so that only 4 MiB are free. Then you start a job that repeatedly saves its
        progress in a single 300 KiB ConfigMap.
      ask: Can one 300 KiB object fill 4 MiB?
      answer: >-
        Yes. Each write adds a version, and old versions remain until a compaction. etcd raises the NOSPACE alarm and
        rejects all writes, including node heartbeats. Reads still work, and running pods keep serving requests.
      look:
        - kubectl create configmap tiny -n full-store # fails: "database space exceeded"
        - kubectl get pods -n full-store # "Running"
  - store: defragment
  - store: leave 4 MiB
  - rewrite: { configMap: report, namespace: full-store, kibibytes: 300, times: 40, untilFull: true }
    change: repeatedly rewrites a 300 KiB ConfigMap
  - expect: writes stop through etcd-raft-0
    symptom: etcd rejects all writes
  - expect: service full-store/shop answers for 3s
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: Would it help to delete the ConfigMap?
      answer: >-
        No. A deletion adds one more version, and frees no space by itself.
      look:
        - kubelab incidents # "etcd rejects all writes"
  - store: compact
    change: compacts the etcd history
    lesson:
      highlight: [etcd-raft]
      explain: >-
        You discard the old versions, as `etcdctl compact` does. Then each member releases the free space, as with
        `etcdctl defrag`.
      ask: The database is small again. Do writes work?
      answer: >-
        Not yet. The alarm is stored in the database and stays active until an administrator clears it. A restart does
        not clear it.
      look:
        - kubectl create configmap tiny -n full-store # fails: "database space exceeded"
  - store: defragment
    change: defragments each etcd member
  - expect: writes stop through etcd-raft-0 for 1s
    effect: the alarm still blocks writes
  - store: disarm
    change: clears the alarm
    lesson:
      highlight: [etcd-raft]
      explain: >-
        You clear the alarm, as `etcdctl alarm disarm` does.
      ask: Why not clear the alarm first?
      answer: >-
        The next write would have raised it again. Now that the database has free space, the alarm stays off.
      look:
        - kubectl label configmap report -n full-store --overwrite tried=yes # "labeled"
  - wait: writes go on through etcd-raft-0
    recovery: etcd accepts writes again
  - store: leave 4 MiB
    lesson:
      highlight: [etcd-raft]
      explain: >-
        Now try to prevent the outage. With 4 MiB free, the job writes 15 times, 4.4 MiB in total. But this time, etcd
        is compacted after every five writes.
      ask: Does etcd fill up?
      answer: >-
        No. The quota only has to hold the writes between two compactions, and the apiserver compacts every five
        minutes. So monitor the database size, and do not store large, frequently changing data in the API.
  - rewrite: { configMap: report, namespace: full-store, kibibytes: 300, times: 5 }
  - store: compact
  - rewrite: { configMap: report, namespace: full-store, kibibytes: 300, times: 5 }
  - store: compact
  - rewrite: { configMap: report, namespace: full-store, kibibytes: 300, times: 5 }
  - store: compact
  - expect: writes go on through etcd-raft-0
  - wait: ready
    lesson:
      explain: >-
        How the real outage differed: the cluster filled up during normal use, and etcd's default quota is 2 GiB.
        kubelab's in-memory database shrinks as soon as it is compacted, whereas etcd's file shrinks only after
        defragmentation. Next, the lab deletes everything it created.
