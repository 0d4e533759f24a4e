title: The database has moved
topic: Services
level: 2
symptom: |
  Another team has taken over our database, and says that it is running fine. Since then, every page of `web` returns
  an error. We have not changed anything.
steps:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: db, namespace: exercise-data }
      spec:
        replicas: 1
        selector: { matchLabels: { app: db } }
        template:
          metadata: { labels: { app: db } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - apply:
      apiVersion: v1
      kind: Service
      metadata: { name: db, namespace: exercise-data }
      spec: { selector: { app: db }, ports: [{ port: 5432, targetPort: 8080 }] }
  - apply: manifests/shop.yaml
  - apply: manifests/service.yaml
  - wait: deployment exercise-data/db runs 1
  - wait: deployment web runs 2
  - wait: service web fails
check:
  - goal: The Service web responds through every node.
    expect: service web answers
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The shop still uses its database.
    expect: deployment web sets UPSTREAM to http://.+:5432/?
    otherwise: web is no longer configured to use the database
  - goal: The database stays with the other team.
    expect: deployment exercise-data/db runs 1 of kubelab/app
  - goal: There is no second database.
    expect: pods db count 0
    otherwise: there is a new database, which does not have our data
hints:
  - |
    Read `kubectl -n exercise logs deployment/web`.
  - |
    Find the database with `kubectl get services --all-namespaces`.
  - |
    From another namespace, you reach a Service as `NAME.NAMESPACE`. The shop reads the address from its environment
    variable UPSTREAM.
solution: |
  kubectl -n exercise set env deployment/web UPSTREAM=http://db.exercise-data:5432
right:
  - kubectl -n exercise create service externalname db --external-name=db.exercise-data.svc.cluster.local
wrong:
  - kubectl -n exercise set env deployment/web UPSTREAM=http://localhost:8080/healthz
  - |
    kubectl -n exercise create deployment db --image=kubelab/app:1
    kubectl -n exercise expose deployment db --port=5432 --target-port=8080
explanation: |
  A pod expands the short name `db` with its own namespace, to `db.exercise.svc.cluster.local`. That name did not
  exist. Namespaces separate names, not networks, so `db.exercise-data` works. Another fix is an ExternalName Service
  called `db` in the shop's namespace, which needs no new pods.
