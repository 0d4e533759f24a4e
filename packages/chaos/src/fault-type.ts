import type { FaultArguments } from './arguments.js';
import type { Effect, RequiredLookups, TargetResolver } from './effect.js';
import type { FieldReader } from './fields.js';
import type { FaultForm } from './form.js';

export interface WithDuration {
  /** The fault heals by itself after this time. Absent: it lasts until somebody heals it. */
  readonly durationMs?: number;
}

/**
 * Defines one kind of fault: how it is parsed, described and turned into effects, and how the CLI and the
 * dashboard offer it. All methods are pure. The `duration` field is common to all kinds, so faults.ts handles
 * it.
 */
export interface FaultType<F extends { readonly kind: string }> {
  readonly kind: F['kind'];
  /** A one-shot fault, which needs no healing. */
  readonly isInstant?: boolean;
  /** Throws FaultError for invalid input. The caller rejects any field that this method does not read. */
  parse(fields: FieldReader): F;
  describe(fault: F): string;
  /** Throws FaultError if the fault cannot be applied to this cluster. */
  effects(fault: F, cluster: TargetResolver): readonly Effect[];
  /**
   * Returns the pods, nodes and Services to look up before `effects` is called, or undefined if none are
   * needed.
   */
  lookups?(fault: F): RequiredLookups | undefined;
  /** Returns warnings for the user about limits of the fault's effect in this cluster. */
  warnings?(fault: F, cluster: TargetResolver): readonly string[];
  /** Describes what the fault affects. Required if the fault has no `target` field. */
  readonly scope?: {
    /** The text of the Target column in `kubectl get faults`. */
    text(fault: F): string;
    /** The targets that a cluster must have. */
    requiredTargets(fault: F): readonly string[];
  };
  /**
   * The OpenAPI schemas of this kind's fields in the Fault CRD. Omit fields that an earlier entry of
   * `faultTypes` declares.
   */
  readonly crdProperties?: Readonly<Record<string, object>>;
  /** CEL rules for Fault objects. */
  readonly crdRules?: readonly { readonly rule: string; readonly message: string }[];
  /** The arguments and options of `kubelab chaos inject` for this kind. */
  readonly command: FaultArguments;
  readonly dashboardForm: FaultForm;
}
