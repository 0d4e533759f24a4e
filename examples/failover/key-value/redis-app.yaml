apiVersion: v1
kind: Service
metadata: { name: redis }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: redis }
  ports: [{ name: client, port: 6379 }, { name: sentinel, port: 26379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: redis }
spec:
  replicas: 3
  serviceName: redis
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: redis } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: redis } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: redis } } }
      initContainers:
        - name: configure
          image: failover-databases:1
          command:
            - bash
            - -ec
            - |
              for number in 0 1 2; do
                until getent hosts redis-$number.redis; do sleep 1; done
              done
              [ ! -e /data/sentinel.conf ] || exit 0
              cat >/data/redis.conf <<END
              dir /data
              appendonly yes
              protected-mode no
              repl-diskless-sync-delay 0
              replica-announce-ip $HOSTNAME.redis
              END
              [ $HOSTNAME = redis-0 ] || echo "replicaof redis-0.redis 6379" >>/data/redis.conf
              cat >/data/sentinel.conf <<END
              sentinel resolve-hostnames yes
              sentinel announce-hostnames yes
              sentinel announce-ip $HOSTNAME.redis
              sentinel monitor main redis-0.redis 6379 2
              sentinel down-after-milliseconds main 4000
              sentinel failover-timeout main 4000
              END
          volumeMounts: [{ name: data, mountPath: /data }]
      containers:
        - name: redis
          image: failover-databases:1
          command: [redis-server, /data/redis.conf]
          volumeMounts: [{ name: data, mountPath: /data }]
          # A primary is ready if it has a replica, and a replica if it has a primary. A deposed primary has neither.
          readinessProbe:
            exec:
              {
                command:
                  [sh, -c, "redis-cli info replication | grep -qE 'online.*lag=[0-5]\\b|link_status:up'"],
              }
            periodSeconds: 3
            timeoutSeconds: 3
        - name: sentinel
          image: failover-databases:1
          command: [redis-sentinel, /data/sentinel.conf]
          volumeMounts: [{ name: data, mountPath: /data }]
          # A Sentinel can fail over once it has discovered the others.
          readinessProbe:
            exec:
              { command: [sh, -c, "redis-cli -p 26379 info sentinel | grep -q 'slaves=[2-9],sentinels=3'"] }
            periodSeconds: 3
            timeoutSeconds: 3
