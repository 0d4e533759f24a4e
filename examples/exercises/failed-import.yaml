title: The import that gave up
topic: Jobs
level: 2
symptom: |
  The Job `import` failed because its ConfigMap named the wrong price list. I have corrected that, but nothing
  happens. Our release is blocked until a Job with this name has completed the import. We keep its template in the
  CronJob `import-template`.
steps:
  - apply: { apiVersion: v1, kind: ConfigMap, metadata: { name: import }, data: { PRICES: sprnig } }
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata: { name: import }
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: app
                image: kubelab/node
                command: [sh, -c, 'echo "price list: $PRICES"; test "$PRICES" = spring']
                envFrom: [{ configMapRef: { name: import } }]
  - apply:
      apiVersion: batch/v1
      kind: CronJob
      metadata: { name: import-template }
      spec:
        schedule: "@yearly"
        suspend: true
        jobTemplate:
          spec:
            backoffLimit: 0
            template:
              spec:
                restartPolicy: Never
                containers:
                  - name: app
                    image: kubelab/node
                    command: [sh, -c, 'echo "price list: $PRICES"; test "$PRICES" = spring']
                    envFrom: [{ configMapRef: { name: import } }]
  - wait: { object: job/import, path: .status.conditions, matches: '"Failed"' }
  - patch: { object: configmap/import, merge: { data: { PRICES: spring } } }
check:
  - goal: The Job import has succeeded.
    expect: { object: job/import, path: .status.succeeded, atLeast: 1 }
    otherwise: the Job has no successful pod
  - goal: The Job ran the import.
    expect: { object: job/import, path: .spec.template.spec.containers, matches: "test .*PRICES.* = spring" }
    otherwise: the Job is missing, or runs a different command
hints:
  - |
    `kubectl -n exercise describe job import` shows whether the Job is still retrying.
  - |
    A Job that has failed never starts again. See `kubectl create job --help` for `--from`.
solution: |
  kubectl -n exercise delete job import
  kubectl -n exercise create job import --from=cronjob/import-template
right:
  - kubectl -n exercise create job import --from=cronjob/import-template --dry-run=client -o yaml | kubectl -n exercise replace --force -f -
wrong:
  - |
    kubectl -n exercise delete job import
    kubectl -n exercise create job import --image=kubelab/node -- true
explanation: |
  A Job replaces failed pods only up to its `backoffLimit`. Then it gets the Failed condition, which is final: neither
  a corrected setting nor a higher limit restarts it. You have to create a new Job.
