interface Condition {
  readonly type: string;
  readonly status: boolean;
  readonly message: string;
}

/** The conditions that CRI requires. Others are informational, such as containerd's deprecation warnings. */
const requiredConditions = new Set(['RuntimeReady', 'NetworkReady']);

/** Returns why the runtime is not ready, or undefined if it is ready. */
export function findReadinessProblem(conditions: readonly Condition[]): string | undefined {
  const failedConditions = conditions.filter(({ type, status }) => !status && requiredConditions.has(type));
  return failedConditions.map(({ type, message }) => `${type}: ${message}`).join('; ') || undefined;
}
