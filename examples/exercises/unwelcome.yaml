title: No node wants the shop
topic: Scheduling
level: 2
symptom: |
  The administrators have reserved the nodes for our shop, so that other teams cannot use them. Now the shop's own
  pods are Pending. The reservation has to stay.
steps:
  - patchNodes: { spec: { taints: [{ key: dedicated, value: shop, effect: NoSchedule }] } }
  - apply: manifests/web.yaml
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The reservation is still in force.
    expect: nodes tainted dedicated:NoSchedule
    otherwise: a node accepts all pods again
hints:
  - |
    The scheduler gives its reason in `kubectl -n exercise describe pods`.
  - |
    Look at `spec` in `kubectl get node node-1 -o yaml`.
  - |
    The pods need a toleration with the taint's key, value and effect. It belongs in `spec.template.spec.tolerations` of
    the Deployment.
solution: |
  kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"tolerations":[{"key":"dedicated","value":"shop","effect":"NoSchedule"}]}}}}'
right:
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"tolerations":[{"key":"dedicated","operator":"Exists"}]}}}}'
wrong:
  - kubectl taint nodes --all dedicated-
  - kubectl taint nodes --all dedicated=shop:PreferNoSchedule dedicated:NoSchedule-
explanation: |
  The nodes have the taint `dedicated=shop:NoSchedule`, which keeps away all new pods that do not tolerate it. A
  toleration allows a pod onto a node, but does not attract it there. To keep the shop on its own nodes in a larger
  cluster, you would add a label and a node selector.
