# syslog-ng on each node sends the logs of its pods to VictoriaLogs: `kubelab addons enable logs`, or `kubectl apply -f` this file
# (docs/tasks/addons.md). Neither of them uses the API.
apiVersion: apps/v1
kind: Deployment
metadata: { name: log-store, namespace: kube-system, labels: { kubelab.dev/addon: logs } }
spec:
  selector: { matchLabels: { app: log-store, kubelab.dev/addon: logs } }
  template:
    metadata:
      labels: { app: log-store, kubelab.dev/addon: logs }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9428" }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534 }
      containers:
        - name: victoria-logs
          image: victoriametrics/victoria-logs:v1.26.0
          args:
            - -storageDataPath=/data
            - -retentionPeriod=2d
            - -retention.maxDiskSpaceUsageBytes=1GB
            - -memory.allowedBytes=256MiB
            - -enableTCP6
          ports: [{ name: http, containerPort: 9428 }]
          readinessProbe: { httpGet: { path: /health, port: http }, periodSeconds: 2 }
          resources: { requests: { cpu: 20m, memory: 64Mi }, limits: { memory: 512Mi } }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: data, mountPath: /data }]
      volumes: [{ name: data, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: log-store, namespace: kube-system, labels: { kubelab.dev/addon: logs } }
spec:
  # It has no authentication, so it is reached with `kubectl port-forward`.
  type: ClusterIP
  selector: { app: log-store, kubelab.dev/addon: logs }
  ports: [{ name: http, port: 9428, targetPort: http }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: log-collector, namespace: kube-system, labels: { kubelab.dev/addon: logs } }
data:
  syslog-ng.conf: |
    @version: 4.8
    options { time-reopen(2); stats(freq(0)); };
    log {
      source {
        wildcard-file(
          base-dir("/var/log/pods") filename-pattern("*.log") recursive(yes) flags(no-parse)
          max-files(500) log-iw-size(50000)
        );
      };
      parser {
        regexp-parser(template("$FILE_NAME") patterns('/(?<namespace>[^/_]+)_(?<pod>[^/_]+)_[^/]+/(?<container>[^/]+)/[^/]+$'));
        regexp-parser(patterns('(?s)^(?<time>\S+) (?<stream>\S+) (?<part>[PF]) ?(?<text>.*)'));
        # A long line arrives in parts, and the last part is tagged F. The slice excludes the joined message itself.
        grouping-by(
          key("$FILE_NAME $stream") trigger("$part" eq "F") timeout(10) inject-mode(aggregate-only)
          aggregate(value("MESSAGE" "$(implode '' $(list-slice :-1 $(context-values $text)))") inherit-mode(last-message))
        );
      };
      destination {
        http(
          url("http://log-store:9428/insert/jsonline?_msg_field=message&_time_field=time&_stream_fields=namespace,pod,container")
          method("POST") headers("Content-Type: application/stream+json") batch-lines(500) batch-timeout(500) timeout(10)
          body("$(format-json message=$MESSAGE time=$time namespace=$namespace pod=$pod container=$container stream=$stream node=`NODE_NAME`)")
        );
      };
      flags(flow-control);
    };
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: log-collector, namespace: kube-system, labels: { kubelab.dev/addon: logs } }
spec:
  selector: { matchLabels: { app: log-collector, kubelab.dev/addon: logs } }
  template:
    metadata:
      labels: { app: log-collector, kubelab.dev/addon: logs }
    spec:
      automountServiceAccountToken: false
      tolerations: [{ operator: Exists, effect: NoSchedule }]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{ matchExpressions: [{ key: type, operator: NotIn, values: [hollow] }] }]
      containers:
        # It runs as root, because only root may read the logs.
        - name: syslog-ng
          image: balabit/syslog-ng:4.8.1
          args: [--no-caps, --stderr, --cfgfile=/config/syslog-ng.conf]
          env: [{ name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          # Without a probe, a collector with an invalid configuration would be ready briefly before it exits.
          startupProbe:
            {
              exec: { command: [/usr/sbin/syslog-ng-ctl, stats] },
              periodSeconds: 2,
              timeoutSeconds: 5,
              failureThreshold: 60,
            }
          resources: { requests: { cpu: 20m, memory: 32Mi }, limits: { memory: 256Mi } }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /config }
            - { name: positions, mountPath: /var/lib/syslog-ng }
            - { name: logs, mountPath: /var/log/pods, readOnly: true }
      volumes:
        - { name: config, configMap: { name: log-collector } }
        - { name: positions, emptyDir: {} }
        - { name: logs, hostPath: { path: /var/log/pods } }
