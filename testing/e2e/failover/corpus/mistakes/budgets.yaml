budget-blocks-drain:
  title: The disruption budget allows no eviction
  source: https://github.com/kubernetes/kubernetes/issues/66811
  twin: hardened
  row: drain
  rule: completes
  cause: budget-blocks-drain
  patch:
    PodDisruptionBudget/web: { spec: { maxUnavailable: null, minAvailable: 2 } }

budget-selects-nothing:
  title: The selector of the disruption budget matches no pod
  twin: packed
  row: drain
  rule: no-errors
  cause: no-disruption-budget
  patch:
    PodDisruptionBudget/web: { spec: { selector: { matchLabels: { app: website } } } }
