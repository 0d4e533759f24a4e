import type { FaultArguments } from './arguments.js';
import type { Effect, Lookups, Resolver } from './effect.js';
import type { FieldReader } from './fields.js';
import type { FaultForm } from './form.js';

export interface WithDuration {
  /** The fault heals by itself after this time. Absent: it lasts until somebody heals it. */
  readonly durationMs?: number;
}

/** Everything about one kind of fault. All functions are pure, and none handles the duration. */
export interface FaultType<F extends { readonly kind: string }> {
  readonly kind: F['kind'];
  /** A one-shot fault, which needs no healing. */
  readonly isInstant?: boolean;
  /** Throws FaultError. Fields that it does not read are refused. */
  parse(fields: FieldReader): F;
  describe(fault: F): string;
  /** Throws FaultError if the cluster cannot have this fault. */
  effects(fault: F, cluster: Resolver): readonly Effect[];
  /** Undefined if the effects need no `Resolver.site`. */
  lookups?(fault: F): Lookups | undefined;
  /** Says where the fault does less than its name suggests. */
  warnings?(fault: F, cluster: Resolver): readonly string[];
  /** Required of a fault that has no field `target`. */
  readonly scope?: {
    /** The column Target of Fault objects. */
    text(fault: F): string;
    /** The targets that a cluster must have. */
    needs(fault: F): readonly string[];
  };
  /** The schemas of its fields in Fault objects, unless an earlier type has them. */
  readonly properties?: Readonly<Record<string, object>>;
  /** CEL rules for Fault objects. */
  readonly rules?: readonly { readonly rule: string; readonly message: string }[];
  readonly command: FaultArguments;
  readonly form: FaultForm;
}
