# The objects that `npm run compare -- permissions` creates on both apiservers. The key is the path of the
# collection. Objects named `a` belong to node a, and those named `b` to node b. A status is set afterwards.
/api/v1/namespaces:
  - { metadata: { name: a } }
  - { metadata: { name: b } }
/api/v1/nodes:
  - metadata: { name: a, labels: { node-restriction.kubernetes.io/pool: a } }
  - metadata: { name: b }
/api/v1/namespaces/a/serviceaccounts:
  - { metadata: { name: a } }
  - { metadata: { name: b } }
  - { metadata: { name: default } }
/api/v1/namespaces/b/serviceaccounts:
  - { metadata: { name: a } }
  - { metadata: { name: default } }
/api/v1/namespaces/a/secrets:
  - { metadata: { name: a } }
  - { metadata: { name: b } }
/api/v1/namespaces/a/configmaps:
  - { metadata: { name: a } }
  - { metadata: { name: b } }
/api/v1/namespaces/kube-system/secrets:
  - metadata: { name: bootstrap-token-normal }
    type: bootstrap.kubernetes.io/token
    stringData:
      {
        token-id: normal,
        token-secret: abcdefghijklmnop,
        usage-bootstrap-authentication: "true",
        auth-extra-groups: "system:bootstrappers:b,system:bootstrappers:a",
      }
  - metadata: { name: bootstrap-token-lapsed }
    type: bootstrap.kubernetes.io/token
    stringData:
      {
        token-id: lapsed,
        token-secret: abcdefghijklmnop,
        usage-bootstrap-authentication: "true",
        expiration: "2020-01-01T00:00:00Z",
      }
  - metadata: { name: bootstrap-token-unused }
    type: bootstrap.kubernetes.io/token
    stringData: { token-id: unused, token-secret: abcdefghijklmnop }
/apis/storage.k8s.io/v1/csidrivers:
  - { metadata: { name: a }, spec: { tokenRequests: [{ audience: driver }] } }
/apis/storage.k8s.io/v1/csinodes:
  - { metadata: { name: a }, spec: { drivers: [] } }
  - { metadata: { name: b }, spec: { drivers: [] } }
/apis/storage.k8s.io/v1/volumeattachments:
  - { metadata: { name: a }, spec: { attacher: a, nodeName: a, source: { persistentVolumeName: a } } }
  - { metadata: { name: b }, spec: { attacher: a, nodeName: b, source: { persistentVolumeName: b } } }
/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases:
  - { metadata: { name: a } }
  - { metadata: { name: b } }
/apis/resource.k8s.io/v1/resourceslices:
  - { metadata: { name: a }, spec: { driver: a.test, nodeName: a, pool: { name: a, resourceSliceCount: 1 } } }
  - { metadata: { name: b }, spec: { driver: a.test, nodeName: b, pool: { name: b, resourceSliceCount: 1 } } }
/api/v1/persistentvolumes:
  - metadata: { name: a }
    spec:
      accessModes: [ReadWriteOnce]
      capacity: { storage: 1Gi }
      claimRef: { namespace: a, name: a }
      csi:
        driver: a
        volumeHandle: a
        nodeStageSecretRef: { namespace: b, name: a }
        nodePublishSecretRef: { namespace: a, name: publish }
        nodeExpandSecretRef: { namespace: a, name: expand }
        controllerPublishSecretRef: { namespace: b, name: b }
        controllerExpandSecretRef: { namespace: a, name: controller }
  # The PVC does not name this volume yet.
  - metadata: { name: b }
    spec:
      accessModes: [ReadWriteOnce]
      capacity: { storage: 1Gi }
      claimRef: { namespace: a, name: b }
      storageos: { volumeName: b, secretRef: { namespace: a, name: publish } }
/api/v1/namespaces/a/persistentvolumeclaims:
  - metadata: { name: a }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }, volumeName: a }
  - metadata: { name: b }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
/api/v1/namespaces/a/pods:
  - metadata: { name: a }
    spec:
      nodeName: a
      serviceAccountName: a
      imagePullSecrets: [{ name: pull }]
      resourceClaims: [{ name: a, resourceClaimName: a }, { name: b, resourceClaimTemplateName: b }]
      containers: [{ name: a, image: a, envFrom: [{ configMapRef: { name: a } }] }]
      volumes:
        - { name: a, secret: { secretName: a } }
        - { name: b, persistentVolumeClaim: { claimName: a } }
        - { name: c, projected: { sources: [{ serviceAccountToken: { audience: vault, path: a } }] } }
    status: { resourceClaimStatuses: [{ name: b, resourceClaimName: generated }] }
  - metadata: { name: b }
    spec:
      nodeName: b
      serviceAccountName: b
      automountServiceAccountToken: false
      containers:
        [{ name: a, image: a, env: [{ name: B, valueFrom: { secretKeyRef: { name: b, key: b } } }] }]
      volumes:
        - { name: a, projected: { sources: [{ configMap: { name: b } }] } }
        - { name: b, persistentVolumeClaim: { claimName: b } }
        - name: data
          ephemeral:
            volumeClaimTemplate:
              { spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
  - metadata: { name: mirror, annotations: { kubernetes.io/config.mirror: a } }
    spec: { nodeName: a, containers: [{ name: a, image: a, envFrom: [{ configMapRef: { name: mirror } }] }] }
  - metadata: { name: pending }
    spec:
      {
        serviceAccountName: a,
        containers: [{ name: a, image: a, envFrom: [{ secretRef: { name: pending } }] }],
      }
/apis/apps/v1/namespaces/a/deployments:
  - metadata: { name: a }
    spec:
      selector: { matchLabels: { a: a } }
      template: { metadata: { labels: { a: a } }, spec: { containers: [{ name: a, image: a }] } }
/apis/rbac.authorization.k8s.io/v1/clusterroles:
  - { metadata: { name: sum }, aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: "yes" } }] } }
