import { type FieldError, fieldErrors, getField, type ObjectMeta, type PodSpec } from '@kubelab/api';
import { baselineChecks, type Check, restrictedChecks, type Violation } from './checks.js';

/**
 * A level and version of the Pod Security Standards
 * (https://kubernetes.io/docs/concepts/security/pod-security-standards/), as
 * selected by the labels of a namespace.
 */
export interface Policy {
  readonly level: string;
  /** `latest` or `v1.24`. */
  readonly version: string;
}

export const labelPrefix = 'pod-security.kubernetes.io/';
export type Mode = 'enforce' | 'audit' | 'warn';

const checksByLevel: Readonly<Record<string, readonly Check[]>> = {
  privileged: [],
  baseline: baselineChecks,
  restricted: restrictedChecks,
};

type Labels = Readonly<Record<string, string>> | undefined;

/**
 * Like in Kubernetes, an unknown level counts as restricted, so that a typing error does not disable the
 * checks. If the `warn` label is missing, it defaults to the `enforce` level, provided that level is valid.
 */
export function policyOf(labels: Labels, mode: Mode): Policy {
  const hasValidEnforceLevel = Object.hasOwn(checksByLevel, labels?.[`${labelPrefix}enforce`] ?? '');
  const sourceMode =
    mode === 'warn' && hasValidEnforceLevel && labels?.[`${labelPrefix}warn`] === undefined
      ? 'enforce'
      : mode;
  const level = labels?.[`${labelPrefix}${sourceMode}`];
  const version =
    labels?.[`${labelPrefix}${mode}-version`] ?? labels?.[`${labelPrefix}${sourceMode}-version`] ?? 'latest';
  const effectiveLevel =
    level === undefined ? 'privileged' : getField(checksByLevel, level) === undefined ? 'restricted' : level;
  return { level: effectiveLevel, version: parseMinor(version) === undefined ? 'latest' : version };
}

function parseMinor(version: string): number | undefined {
  if (version === 'latest') return Number.POSITIVE_INFINITY;
  const match = /^v1\.(0|[1-9]\d{0,17})$/.exec(version);
  return match === null ? undefined : Number(match[1]);
}

export function labelErrors(labels: Labels): FieldError[] {
  return (['enforce', 'audit', 'warn'] as const).flatMap((mode) => {
    const level = labels?.[`${labelPrefix}${mode}`];
    const version = labels?.[`${labelPrefix}${mode}-version`];
    return [
      ...(level === undefined || getField(checksByLevel, level) !== undefined
        ? []
        : [
            fieldErrors.invalid(
              `metadata.labels[${labelPrefix}${mode}]`,
              level,
              'must be one of privileged, baseline, restricted',
            ),
          ]),
      ...(version === undefined || parseMinor(version) !== undefined
        ? []
        : [
            fieldErrors.invalid(
              `metadata.labels[${labelPrefix}${mode}-version]`,
              version,
              'must be "latest" or "v1.x"',
            ),
          ]),
    ];
  });
}

/** Returns the rules of the policy that the pod violates. */
export function evaluatePodSecurity(
  policy: Policy,
  pod: { readonly metadata: Partial<ObjectMeta>; readonly spec: PodSpec },
  latestMinor: number,
): Violation[] {
  const minor = policy.version === 'latest' ? latestMinor : (parseMinor(policy.version) ?? latestMinor);
  return (checksByLevel[policy.level] ?? restrictedChecks).flatMap((check) => {
    const violation = check({ ...pod, minor });
    return violation === undefined ? [] : [violation];
  });
}

/**
 * Returns a text such as `violates PodSecurity "restricted:latest": privileged (container "c" must not ...)`.
 */
export function describeViolations(
  verb: string,
  { level, version }: Policy,
  violations: readonly Violation[],
): string {
  const list = violations.map(({ reason, detail }) => (detail === '' ? reason : `${reason} (${detail})`));
  return `${verb} PodSecurity "${level}:${version}": ${list.join(', ')}`;
}

const levelsByStrictness = ['privileged', 'baseline', 'restricted'];

/** Whether the new policy may reject pods that the old one allowed. */
export function mayBeStricter(newPolicy: Policy, oldPolicy: Policy): boolean {
  const [newRank, oldRank] = [
    levelsByStrictness.indexOf(newPolicy.level),
    levelsByStrictness.indexOf(oldPolicy.level),
  ];
  return newRank > oldRank || (newRank > 0 && newPolicy.version !== oldPolicy.version);
}
