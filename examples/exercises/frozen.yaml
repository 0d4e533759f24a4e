title: Everything hangs
topic: Control plane
level: 3
symptom: |
  After a power cut in one rack, kubectl hangs and then reports an error. The apiservers are running, and the shop
  still responds. No disk was damaged.
steps:
  - apply: manifests/web.yaml
  - apply: manifests/service.yaml
  - wait: deployment web runs 2
  - wait: service web answers
  - stop: etcd-raft-1
  - stop: etcd-raft-2
  - wait: writes stop through etcd-raft-0
check:
  - goal: The cluster accepts changes.
    expect: writes go on through etcd-raft-0 within 0s
    otherwise: a write was not acknowledged
  - goal: The cluster itself is healthy.
    expect: ready
    otherwise: a component or node is not ready
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
    otherwise: the API does not report a finished rollout
hints:
  - |
    An apiserver stores nothing itself. `kubelab status` lists the components of the cluster.
  - |
    One etcd member is running. How many of the three are needed to elect a leader?
  - |
    Start one of the stopped members, and try kubectl. Then start the other.
solution: |
  kubelab start etcd-raft-1
  kubelab start etcd-raft-2
right:
  - kubelab start etcd-raft
wrong:
  - kubelab start etcd-raft-1
explanation: |
  Two of the three etcd members were down. The remaining member cannot know whether the others are down or are
  continuing without it, so it serves no writes and no consistent reads. A second member restores the quorum, and the
  third restores fault tolerance. No acknowledged write is lost. Restoring a backup would have lost some writes, so do
  that only if a majority of the disks is gone.
