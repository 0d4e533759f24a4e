/**
 * The defaults and enum values of an API type. They are written by hand, because Kubernetes' OpenAPI
 * documents lack them. Types are named by group, version and kind: `batch.v1.JobSpec`.
 */
export interface TypeRules {
  /** Default values of absent fields. A default that is an object then gets the defaults of its own type. */
  readonly defaults?: Readonly<Record<string, unknown>>;

  /** Allowed values of a field or of the items of a list. */
  readonly enums?: Readonly<Record<string, readonly string[]>>;
}

export type RuleTable = Readonly<Record<string, TypeRules>>;
