# Prometheus in the cluster: `kubelab addons enable prometheus`, or `kubectl apply -f` this file (docs/tasks/addons.md).
apiVersion: v1
kind: ServiceAccount
metadata: { name: prometheus, namespace: kube-system, labels: { kubelab.dev/addon: prometheus } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: "kubelab:addon:prometheus", labels: { kubelab.dev/addon: prometheus } }
rules:
  - { apiGroups: [""], resources: [nodes, pods], verbs: [list, watch] }
  # kubelab's kubelets accept no tokens, so their metrics are scraped through the apiserver.
  - { apiGroups: [""], resources: [nodes/proxy], verbs: [get] }
  - { nonResourceURLs: [/metrics], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: "kubelab:addon:prometheus", labels: { kubelab.dev/addon: prometheus } }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "kubelab:addon:prometheus" }
subjects: [{ kind: ServiceAccount, name: prometheus, namespace: kube-system }]
---
# The apiservers are the endpoints of the Service `kubernetes`, which is in the namespace `default`.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: "kubelab:addon:prometheus", namespace: default, labels: { kubelab.dev/addon: prometheus } }
rules:
  - { apiGroups: [""], resources: [endpoints, services], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: "kubelab:addon:prometheus", namespace: default, labels: { kubelab.dev/addon: prometheus } }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: "kubelab:addon:prometheus" }
subjects: [{ kind: ServiceAccount, name: prometheus, namespace: kube-system }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prometheus, namespace: kube-system, labels: { kubelab.dev/addon: prometheus } }
data:
  prometheus.yml: |
    global: { scrape_interval: 5s, scrape_timeout: 4s }
    scrape_configs:
      - job_name: apiserver
        scheme: https
        tls_config: &trust
          ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          server_name: kubernetes
        authorization: &token
          credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
        kubernetes_sd_configs: [{ role: endpoints, namespaces: { names: [default] } }]
        relabel_configs:
          - { action: keep, source_labels: [__meta_kubernetes_service_name], regex: kubernetes }
          # The apiservers of `kubelab up` listen on the machine's loopback, where pods only reach them through the Service.
          - { source_labels: [__address__], regex: '127\..*', target_label: __address__, replacement: "kubernetes.default.svc:443" }
          - { target_label: component, replacement: apiserver }

      - job_name: kubelet
        scheme: https
        tls_config: *trust
        authorization: *token
        kubernetes_sd_configs: &nodes
          - { role: node, selectors: [{ role: node, label: type!=hollow }] }
        relabel_configs:
          - &through-apiserver { target_label: __address__, replacement: "kubernetes.default.svc:443" }
          - &node { source_labels: [__meta_kubernetes_node_name], target_label: node }
          - { source_labels: [node], target_label: __metrics_path__, replacement: /api/v1/nodes/$1/proxy/metrics }
          - { target_label: component, replacement: kubelet }

      - job_name: kubelet-resource
        scheme: https
        tls_config: *trust
        authorization: *token
        kubernetes_sd_configs: *nodes
        relabel_configs:
          - *through-apiserver
          - *node
          - { source_labels: [node], target_label: __metrics_path__, replacement: /api/v1/nodes/$1/proxy/metrics/resource }

      - job_name: kubelet-cadvisor
        scheme: https
        tls_config: *trust
        authorization: *token
        kubernetes_sd_configs: *nodes
        relabel_configs:
          - *through-apiserver
          - *node
          - { source_labels: [node], target_label: __metrics_path__, replacement: /api/v1/nodes/$1/proxy/metrics/cadvisor }

      # Pods with the annotations prometheus.io/scrape and prometheus.io/port. The service account token is never sent to them.
      - job_name: pods
        kubernetes_sd_configs: [{ role: pod, selectors: [{ role: pod, field: status.phase=Running }] }]
        relabel_configs:
          - { action: keep, source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true" }
          - { action: keep, source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_port], regex: '\d+' }
          - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: (.+);(.+)
            target_label: __address__
            replacement: "[$1]:$2"
          - { source_labels: [__address__], regex: '\[([\d.]+)\](.+)', target_label: __address__, replacement: $1$2 }
          - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__ }
          - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
          - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: prometheus, namespace: kube-system, labels: { kubelab.dev/addon: prometheus } }
spec:
  selector: { matchLabels: { app: prometheus, kubelab.dev/addon: prometheus } }
  template:
    metadata:
      labels: { app: prometheus, kubelab.dev/addon: prometheus }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9090" }
    spec:
      serviceAccountName: prometheus
      securityContext: { runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      containers:
        - name: prometheus
          image: prom/prometheus:v3.5.0
          args:
            - --config.file=/etc/prometheus/prometheus.yml
            - --storage.tsdb.path=/prometheus
            - --storage.tsdb.retention.time=2d
            - --storage.tsdb.retention.size=1GB
          ports: [{ name: http, containerPort: 9090 }]
          readinessProbe: { httpGet: { path: /-/ready, port: http }, periodSeconds: 2 }
          resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 1Gi } }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /etc/prometheus }
            - { name: data, mountPath: /prometheus }
      volumes:
        - { name: config, configMap: { name: prometheus } }
        - { name: data, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata: { name: prometheus, namespace: kube-system, labels: { kubelab.dev/addon: prometheus } }
spec:
  # It has no authentication, so it is reached with `kubectl port-forward`.
  type: ClusterIP
  selector: { app: prometheus, kubelab.dev/addon: prometheus }
  ports: [{ name: http, port: 9090, targetPort: http }]
