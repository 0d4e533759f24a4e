recreate:
  title: The Recreate strategy stops all replicas first
  source: https://github.com/ceph/ceph-csi-operator/issues/273
  twin: hardened
  row: rolling-restart
  rule: no-errors
  causes: [rollout-stops-all@web]
  patch:
    Deployment/web: { spec: { strategy: { type: Recreate } } }

all-unavailable:
  title: A rolling update may make all replicas unavailable
  twin: slow-start
  row: rolling-restart
  rule: no-errors
  causes: [rollout-stops-all@web]
  patch:
    Deployment/web: { spec: { strategy: { rollingUpdate: { maxUnavailable: 100% } } } }

no-room-to-surge:
  title: Anti-affinity leaves no node for the additional pod of a rollout
  source: https://github.com/kubernetes/kubernetes/issues/116891
  twin: one-per-node
  row: rolling-restart
  rule: completes
  causes: [no-room-to-surge@web]
  patch:
    Deployment/web: { spec: { strategy: null } }

no-local-endpoint:
  title: A rollout leaves a node without an endpoint of a node-local Service
  twin: with-node-agent
  row: rolling-restart.agent
  rule: no-errors
  causes: [no-local-endpoint@agent]
  patch:
    DaemonSet/agent: { spec: { updateStrategy: null } }
