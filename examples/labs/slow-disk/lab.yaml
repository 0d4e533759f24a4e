title: The slow disk
goal: >-
  First the etcd leader's disk becomes slow, then the disks of all members. As long as a majority has fast disks,
  clients notice nothing, because a write needs only a majority of the disks. With more slow disks, each write takes
  longer. No write is lost.
show: [client, etcd-raft, apiserver]
look:
  - kubelab trace apply --all -f examples/web.yaml # raft append+fsync of each member, and which of them the commit waits for
  - kubelab verdict --follow
steps:
  - wait: ready
  - expect: writes go on within 5s
  - fault: { kind: disk, target: leader, fsyncDelay: 60ms }
    as: first
    lesson:
      highlight: [etcd-raft]
      explain: >-
        Each member writes an entry to its disk and calls fsync before it acknowledges the entry. Next, each fsync on
        the leader's disk takes 60 ms longer.
      ask: Does every write take 60 ms longer?
      answer: >-
        No. The leader sends entries to its followers while it writes them itself. Two fast followers are a majority, so the entry is
        committed before the leader's own disk is done.
  - expect: writes go on for 3s
  - fault: { kind: disk, target: etcd-raft, fsyncDelay: 60ms }
    as: all
    lesson:
      highlight: [etcd-raft]
      explain: Next, the disks of all three members become slow.
      ask: What will clients notice now?
      answer: >-
        Each write takes at least 60 ms, because every majority includes a slow disk. All writes still succeed. An
        election also takes longer, because votes are written to disk.
  - expect: writes go on for 3s
  - heal: all
  - heal: first
  - expect: leaderless <= 5s
  - expect: lostWrites == 0
  - expect: longestSilence <= 10s
  - wait: verdict clean
