budget-blocks-drain:
  title: The disruption budget allows no eviction
  source: https://github.com/kubernetes/kubernetes/issues/66811
  twin: hardened
  row: drain
  rule: completes
  causes: [budget-blocks-drain@web]
  patch:
    PodDisruptionBudget/web: { spec: { maxUnavailable: null, minAvailable: 2 } }

budget-selects-nothing:
  title: The selector of the disruption budget matches no pod
  twin: packed
  row: drain
  rule: no-errors
  causes: [no-disruption-budget@web, replicas-on-one-node@web]
  patch:
    PodDisruptionBudget/web: { spec: { selector: { matchLabels: { app: website } } } }
