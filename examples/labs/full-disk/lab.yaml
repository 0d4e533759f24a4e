title: The full disk
goal: >-
  The etcd leader's disk fills up. The member exits because it cannot store data reliably, and another member becomes
  the leader. Clients keep working. When disk space is available again, the member catches up automatically.
show: [client, etcd-raft, apiserver]
look:
  - kubelab status # the member restarts repeatedly
  - kubelab trace --follow --kind Vote # the election
  - kubelab verdict --follow
steps:
  - wait: ready
  - expect: writes go on within 5s
  - fault: { kind: disk, target: leader, full: true }
    as: disk
    lesson:
      highlight: [etcd-raft]
      explain: >-
        The leader writes each entry to its own disk before it counts itself toward the majority. Next, every write to
        that disk fails, as if the disk were full.
      ask: Should the leader keep running, and rely on the disks of the other two members?
      answer: >-
        It could commit entries without its own disk, but after a failed write it does not know what that disk
        contains. So it exits, and a member with a working disk becomes the leader. The supervisor restarts the failed
        member, which exits again at its next write.
  - expect: leader changes within 15s
  - expect: writes go on within 5s
  - expect: writes go on for 3s
  - heal: disk
    lesson:
      view: /raft
      explain: >-
        Two of the three members are doing all the work, and one more failure would stop all writes. Next, the disk
        has free space again.
      ask: Does anyone have to copy the missing data?
      answer: >-
        No. The member reads its log, and the leader sends the entries that it missed, or a snapshot if it no longer has them.
  - wait: ready
  - expect: leaderless <= 10s
  - expect: lostWrites == 0
  - wait: verdict clean
