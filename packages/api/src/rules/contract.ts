/**
 * Rules of a type that Kubernetes' published documents do not contain. Types are named by group,
 * version and kind: `batch.v1.JobSpec`.
 */
export interface TypeRules {
  /** Values for absent fields. The rules of nested types are applied to objects in them. */
  readonly defaults?: Readonly<Record<string, unknown>>;

  /** Allowed values of a field or of the items of a list. */
  readonly enums?: Readonly<Record<string, readonly string[]>>;
}

export type RuleTable = Readonly<Record<string, TypeRules>>;
