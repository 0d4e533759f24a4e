# yaml-language-server: $schema=../scenario.schema.json
title: Naive web service
manifests: [naive-app.yaml]
workload: deployment/web
client: { http: "http://web/", rate: 20, timeout: 2s }
suite: { duration: 10s } # for a quick run; the default is 60s
expect:
  outage: 5s
  rolling-restart: { errorRate: 0% }
  pod-deletion: { errorRate: 0% }
  drain: { errorRate: 0% }
