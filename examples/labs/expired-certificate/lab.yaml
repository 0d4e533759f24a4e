title: A certificate that expired
goal: >-
  The certificates of the two apiservers expire, one after the other. kubectl fails with "x509: certificate has
  expired or is not yet valid", and nothing in the cluster can change. The pods keep running. Renewing the
  certificates fixes the cluster.
show: [client, endpoint, apiserver, kubelet, nodes, pods, services]
look:
  - kubectl get pods -n expired-certificate # run this several times
  - kubelab status # shows which components do not respond, and why
  - kubelab trace --follow --about deployment/web -n expired-certificate
steps:
  - wait: ready
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: expired-certificate } }
  - apply: web.yaml
  - wait: service expired-certificate/web answers for 1s
  - fault: { kind: certificate, target: apiserver-0 }
    lesson:
      highlight: [apiserver-0]
      explain: >-
        Components identify themselves with certificates. kubeadm issues certificates that are valid for one year, so
        many clusters fail a year after they were installed. This cluster has two apiservers behind a load balancer.
        Next, the certificate of apiserver-0 expires.
      ask: Will kubectl notice?
      answer: >-
        Yes, but not always. The load balancer only checks whether it can connect, so it still sends some connections
        to apiserver-0. In that case, kubectl prints "x509: certificate has expired or is not yet valid". The
        cluster's components use apiserver-1.
  - expect: component apiserver-0 fails within 15s
  - expect: component apiserver-1 answers
  - expect: service expired-certificate/web answers within 15s for 2s
  - fault: { kind: certificate, target: apiserver-1 }
    lesson:
      highlight: [apiserver]
      explain: >-
        Query apiserver-0 directly: `kubectl --server https://127.0.0.1:6444 get nodes`. Then check the expiry date of
        its certificate: `openssl x509 -noout -enddate -in .kubelab/pki/apiserver-0.crt`. Next, the certificate of
        apiserver-1 expires too.
      ask: Do the pods still serve requests? What happens to a pod that crashes now?
      answer: >-
        The pods keep serving, because kubelets and kube-proxies use the last state they received. A kubelet also
        restarts a container that crashes. But no pod can be replaced on another node, and no Deployment can be
        changed.
  - expect: component apiserver-1 fails within 15s
  - expect: writes go on for 2s
  - heal: all
    lesson:
      highlight: [apiserver]
      explain: >-
        etcd still accepts writes, but nobody can use the API. Next, both apiservers get new certificates and are
        restarted. To do that yourself, run `kubelab renew apiserver`. With kubeadm, the command is `kubeadm certs
        renew all`.
      ask: Which certificates must be renewed for the cluster to recover?
      answer: >-
        Only the expired ones. Clients trust the certificate authority (CA) that signs them, so clients need no
        change. A component reads its certificate at startup, so it also needs a restart.
  - wait: ready
  - expect: service expired-certificate/web answers within 15s for 2s
  - wait: verdict clean
