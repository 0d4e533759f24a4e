/**
 * Rules of a type that Kubernetes' published documents do not contain. Types are named by group,
 * version and kind: `batch.v1.JobSpec`.
 */
export interface TypeRules {
  /** Values for absent fields. The rules of nested types are applied to objects in them. */
  readonly defaults?: Readonly<Record<string, unknown>>;
  /** Fields that must not be missing or empty, in addition to those that the document requires. */
  readonly required?: readonly string[];
  /** Allowed values of a field or of the items of a list. */
  readonly enums?: Readonly<Record<string, readonly string[]>>;
  /** Minimum and maximum of a number. */
  readonly ranges?: Readonly<Record<string, readonly [min: number, max?: number]>>;
  /** The form of a text or of the texts in a list. */
  readonly formats?: Readonly<Record<string, TextFormat>>;
  /** Fields that may be empty, although the document requires them. */
  readonly optional?: readonly string[];
}

/** validate/formats.ts checks these. */
export type TextFormat =
  | 'subdomain'
  | 'label'
  | 'dns1035'
  | 'path'
  | 'qualifiedName'
  | 'driverName'
  | 'provisioner'
  | 'domainPath';

export type RuleTable = Readonly<Record<string, TypeRules>>;
