# Grafana in the cluster: `kubelab addons enable grafana`. That command also creates the two ConfigMaps from the files in deploy/monitoring.
# docs/tasks/addons.md has the commands for kubectl.
apiVersion: apps/v1
kind: Deployment
metadata: { name: grafana, namespace: kube-system, labels: { kubelab.dev/addon: grafana } }
spec:
  selector: { matchLabels: { app: grafana, kubelab.dev/addon: grafana } }
  template:
    metadata:
      labels: { app: grafana, kubelab.dev/addon: grafana }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 472, fsGroup: 472 }
      containers:
        - name: grafana
          image: grafana/grafana:11.4.0
          env:
            # Every visitor is a viewer, and there is no administrator with a known password.
            - { name: GF_AUTH_ANONYMOUS_ENABLED, value: "true" }
            - { name: GF_AUTH_ANONYMOUS_ORG_ROLE, value: Viewer }
            - { name: GF_AUTH_BASIC_ENABLED, value: "false" }
            - { name: GF_AUTH_DISABLE_LOGIN_FORM, value: "true" }
            # Gives viewers access to the Explore page. They still cannot save anything.
            - { name: GF_USERS_VIEWERS_CAN_EDIT, value: "true" }
            - { name: GF_USERS_DEFAULT_THEME, value: system }
            - {
                name: GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH,
                value: /var/lib/grafana/dashboards/kubelab-nodes.json,
              }
            # These features are disabled because they contact grafana.com.
            - { name: GF_ANALYTICS_REPORTING_ENABLED, value: "false" }
            - { name: GF_ANALYTICS_CHECK_FOR_UPDATES, value: "false" }
            - { name: GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES, value: "false" }
            - { name: GF_NEWS_NEWS_FEED_ENABLED, value: "false" }
            - { name: GF_PLUGINS_PREINSTALL_DISABLED, value: "true" }
            - { name: GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED, value: "true" }
          ports: [{ name: http, containerPort: 3000 }]
          readinessProbe: { httpGet: { path: /api/health, port: http }, periodSeconds: 2 }
          resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 768Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: data, mountPath: /var/lib/grafana }
            - { name: boards, mountPath: /var/lib/grafana/dashboards }
            - { name: provisioning, mountPath: /etc/grafana/provisioning }
      volumes:
        - { name: data, emptyDir: {} }
        - { name: boards, configMap: { name: grafana-boards } }
        - name: provisioning
          configMap:
            name: grafana-provisioning
            items:
              - { key: kubelab.yml, path: dashboards/kubelab.yml }
              - { key: prometheus.yml, path: datasources/prometheus.yml }
---
apiVersion: v1
kind: Service
metadata: { name: grafana, namespace: kube-system, labels: { kubelab.dev/addon: grafana } }
spec:
  # It has no authentication, so it is reached with `kubectl port-forward`.
  type: ClusterIP
  selector: { app: grafana, kubelab.dev/addon: grafana }
  ports: [{ name: http, port: 3000, targetPort: http }]
