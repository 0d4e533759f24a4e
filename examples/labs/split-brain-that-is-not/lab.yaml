title: Two leaders, but no split brain
goal: >-
  The Raft leader cannot reach the other members, but clients can still reach it. For a moment, two members claim to
  be the leader. Only one of them can acknowledge writes, and neither returns stale data.
show: [client, etcd-raft, apiserver]
look:
  - kubelab trace --follow --all --from etcd-raft # unanswered heartbeats, and the election on the other side
  - kubelab status # the roles; the old leader steps down after an election timeout
  - kubelab verdict --follow # stays linearizable, although there are clients on both sides
steps:
  - wait: ready
  - expect: writes go on within 5s
  - fault: { kind: partition, groups: [[leader], [etcd-raft]] }
    as: split
    lesson:
      highlight: [etcd-raft]
      explain: >-
        Next, all messages between the leader and the two other members are lost. Both sides keep running, and there are clients on both
        sides.
      ask: Can both sides accept writes, so that their data diverges?
      answer: >-
        No. A write needs a majority, and only the side with two members has one. The old leader still accepts
        requests, but cannot commit them. It also checks with a majority before it serves a read, so it returns no
        stale data. After a second or two without responses, it steps down.
  - expect: leader changes within 5s
  - expect: writes go on within 5s
  - expect: writes stop through former leader for 2s
  - expect: writes go on for 2s
  - heal: split
    lesson:
      view: /raft
      explain: Next, the members can reach each other again.
      ask: What does the old leader do with entries that it could not commit?
      answer: >-
        It discards them. The new leader has a higher term, so the old leader replaces the end of its log with the new
        leader's entries. The discarded writes were never acknowledged to a client.
  - expect: writes go on through former leader within 5s
  - expect: leaderless <= 5s
  - expect: lostWrites == 0
  - wait: verdict clean
