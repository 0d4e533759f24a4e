title: Leader failover
goal: >-
  The Raft leader is killed while clients write, watch and send requests. Another member takes over within about a second. No
  acknowledged write is lost, no watch misses an event, and requests to Services continue.
show: [client, etcd-raft, apiserver]
look:
  - kubelab trace --follow --kind Vote # the election
  - kubelab verdict --follow # whether clients get correct responses
  - kubelab status # the current leader
steps:
  - wait: ready
  - expect: writes go on within 5s
  - fault: { kind: kill, target: leader }
    lesson:
      view: /raft
      explain: >-
        etcd has three members. One of them is the leader: it receives all writes, and acknowledges a write once two
        members have it on disk. Next, the leader is killed with SIGKILL, so it cannot notify the others.
      ask: How do the other members detect the failure, and what happens to writes in flight?
      answer: >-
        In Raft and in etcd, a member detects it when its election timer expires, after one to two seconds without a
        heartbeat. kubelab adds a shortcut: a member starts an election as soon as the leader refuses connections
        (`kubelab up --elect-on-disconnect false` turns this off). Acknowledged writes are on a majority of the disks,
        so they survive. A write that got no response may or may not be stored, so its client has to check or retry.
  - expect: leader changes within 5s
  - expect: writes go on within 5s
  - wait: ready
  - expect: leaderless <= 5s
    lesson:
      highlight: [etcd-raft]
      explain: >-
        The killed member was restarted and has received the entries it missed. Next, the lab checks that the outage
        was short and that no write was lost.
  - expect: lostWrites == 0
  - expect: longestSilence <= 10s
  - wait: verdict clean
