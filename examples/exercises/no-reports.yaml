title: No report since the holidays
topic: Jobs
level: 1
symptom: |
  The CronJob `report` should write a report every minute. Since the holidays there has been none, and no
  error either.
steps:
  - apply:
      apiVersion: batch/v1
      kind: CronJob
      metadata: { name: report }
      spec:
        schedule: "* * * * *"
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
                    command: [sh, -c, "echo 12 tulips sold"]
check:
  - goal: The CronJob has started a report on schedule.
    expect: { object: cronjob/report, path: .status.lastScheduleTime, matches: "." }
    otherwise: no report has been scheduled; after a fix, wait for the next full minute
  - goal: A report has succeeded.
    expect: { object: cronjob/report, path: .status.lastSuccessfulTime, matches: "." }
    otherwise: no report has succeeded yet
  - goal: The same report will run every minute.
    expect:
      object: cronjob/report
      path: .spec
      matches: '^(?=.*"suspend":false)(?=.*"schedule":"(\*|\*/1|0-59)( \*){4}").*tulips sold'
    otherwise: the CronJob will not run this report every minute
hints:
  - |
    Read every column of `kubectl -n exercise get cronjobs`.
  - |
    Set `spec.suspend` to false, and wait for the next full minute.
solution: |
  kubectl -n exercise patch cronjob report --type=merge -p '{"spec":{"suspend":false}}'
right:
  - kubectl -n exercise patch cronjob report --type=merge -p '{"spec":{"suspend":null,"schedule":"*/1 * * * *"}}'
wrong:
  - kubectl -n exercise create job once --from=cronjob/report
explanation: |
  Someone suspended the CronJob for the holidays. Suspension is intentional, so nothing reports it as an error. Alert
  on the age of `status.lastSuccessfulTime`, not only on failures.
