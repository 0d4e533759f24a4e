title: A namespace stuck in Terminating
goal: >-
  Based on Kubernetes issues 60807 and 75788. An add-on is removed, but its API stays registered. From then on, no
  namespace in the cluster can be deleted.
verdict: false
show: [client, apiserver, controller-manager]
look:
  - kubectl get namespaces
  - kubectl get apiservices
steps:
  - wait: ready
  - wait: namespace old-add-on is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: old-add-on } }
  - wait: namespace old-project is gone
  - apply: { apiVersion: v1, kind: Namespace, metadata: { name: old-project } }
  - apply: add-on.yaml
  - delete: service/metrics
    namespace: old-add-on
    change: deletes an add-on's Service but leaves its APIService
    lesson:
      highlight: [apiserver, controller-manager]
      explain: >-
        An APIService tells the apiserver to forward an API group to a Service. This cluster has one for a metrics
        add-on that nobody uses. You clean up: first you delete the add-on's Service, then the unrelated, empty
        namespace old-project.
      ask: How long does it take to delete an empty namespace?
      answer: >-
        Forever. The controller-manager has to delete objects of every kind in the namespace, so it asks each API for
        its kinds. One API does not respond, and it might still have objects in the namespace.
      look:
        - kubectl get namespace old-project -o yaml # "DiscoveryFailed"
        - kubectl get apiservice v1.metrics.lab.example.com # "ServiceNotFound"
  - wait:
      object: apiservice/v1.metrics.lab.example.com
      path: .status.conditions[?(@.type=="Available")].reason
      equals: ServiceNotFound
    effect: the add-on's API is unavailable
  - sleep: 2s
  - delete: namespace/old-project
    change: deletes the namespace old-project
  - wait:
      object: namespace/old-project
      path: .status.conditions[?(@.type=="NamespaceDeletionDiscoveryFailure")].reason
      equals: DiscoveryFailed
    symptom: the namespace old-project stays Terminating
  - expect: { object: namespace/old-project, path: .status.phase, equals: Terminating, for: 3s }
    lesson:
      view: /incidents
      explain: >-
        kubelab recorded the outage as an incident. Open it in the list or with `kubelab incidents`, and follow the
        timeline from the change to the symptom.
      ask: A common tip is to remove the namespace's finalizer. What problems would remain?
      answer: >-
        The cause would remain, so the next namespace would get stuck too. It can also leave orphaned objects, which
        reappear in a new namespace with the same name.
      look:
        - kubelab incidents # "stays Terminating"
  - delete: apiservice/v1.metrics.lab.example.com
    change: deletes the APIService
    lesson:
      highlight: [controller-manager]
      explain: >-
        You delete the APIService.
      ask: Do you have to delete the namespace again?
      answer: >-
        No. The controller-manager keeps trying, and its next attempt succeeds.
      look:
        - kubectl get namespace old-project # fails: "not found"
  - wait: namespace old-project is gone within 2m
    recovery: the namespace is gone
  - apply: add-on.yaml
    lesson:
      highlight: [apiserver]
      explain: >-
        Now try to prevent the outage. The add-on is installed again, and you remove it in the right order: first its
        APIService, then its namespace.
      ask: Why is it not enough to delete only its namespace?
      answer: >-
        An APIService is not namespaced, so it would remain and block the deletion of that namespace. Remove an add-on
        with the tool that installed it, and alert on APIServices that are not Available.
  - delete: [apiservice/v1.metrics.lab.example.com, namespace/old-add-on]
  - wait: namespace old-add-on is gone
  - wait: ready
    lesson:
      explain: >-
        How the real outages differed: the reports involve metrics-server, cert-manager and a metrics adapter. This
        lab's add-on never had a server, so its API was unavailable even before you deleted its Service. Next, the lab
        deletes everything it created.
