import {
  applyDefaults,
  applyLateRules,
  type KindInfo,
  type KubeObject,
  normalizeObject,
  roundResources,
  statusErrors,
  trackUpdate,
  validate,
  warningsFor,
} from '@kubelab/api';
import type { Admission } from '../admission/admission.js';
import type { Attributes } from '../admission/contract.js';
import type { RequestScope } from '../request/scope.js';
import type { Aspect } from './aspects.js';
import { isNewGeneration, shareEqual } from './comparison.js';
import { finalizerErrors } from './deletion.js';
import {
  assignIdentity,
  clearIdentity,
  dropRepeatedOwners,
  identityErrors,
  keepIdentity,
} from './identity.js';
import { withVersionsIfPossible } from './owned-versions.js';
import type { ObjectRef } from './preconditions.js';
import type { Strategy } from './strategy.js';
import { annotateTrace } from './trace-annotation.js';
import { trackCreate } from './track-create.js';

/** Returns the object that replaces `old`. It must not change `old`, nor share parts that may change. */
export type Change = (old: KubeObject) => KubeObject | Promise<KubeObject>;

export interface Tracking {
  /** Leaves managedFields as they are, for example because an apply has already updated them. */
  readonly tracked?: boolean;
}

/** Turns a sent object into the one to store: defaults, managed fields, admission and validation. */
export class Preparation {
  readonly #admission: Admission;
  readonly #strategyOf: (kind: KindInfo) => Strategy;

  constructor(admission: Admission, strategyOf: (kind: KindInfo) => Strategy) {
    this.#admission = admission;
    this.#strategyOf = strategyOf;
  }

  /** Returns the object that will be stored: with metadata and defaults, after admission and validation. */
  async forCreate(
    scope: RequestScope,
    { kind, namespace }: Omit<ObjectRef, 'name'>,
    object: KubeObject,
    { tracked }: Tracking,
  ): Promise<KubeObject> {
    clearIdentity(kind, namespace, object);
    dropRepeatedOwners(scope, object);
    if (kind.hasStatus && this.#strategyOf(kind).keepsStatus !== true) delete object.status;
    applyDefaults(kind, object, { keepsNulls: tracked });
    normalizeObject(kind, object);
    this.#strategyOf(kind).defaultCreate?.(object);
    if (tracked !== true) trackCreate(scope, kind, object);
    const attributes = creationAttributes(scope, kind, object);
    await this.#admission.admit(attributes);
    assignIdentity(scope.world, kind, object);
    roundResources(kind, object);
    applyLateRules(kind, object);
    this.#strategyOf(kind).prepareCreate?.(object, scope.user);
    normalizeObject(kind, object);
    throwInvalid(kind, object, await this.#findings(kind, object, undefined));
    for (const text of warningsFor(kind, object)) scope.warn(text);
    await this.#admission.validate(attributes);
    return annotateTrace(scope, object);
  }

  /** Returns the changed object that will replace `old`, after admission and validation. */
  async forUpdate(
    scope: RequestScope,
    kind: KindInfo,
    aspect: Aspect,
    old: KubeObject,
    options: {
      readonly change: Change;
      readonly tracked?: boolean;
      readonly attempt: number;
    },
  ): Promise<Attributes> {
    const next = aspect.merge(kind, old, await options.change(old));
    const metadataErrors = identityErrors(next, old);
    keepIdentity(kind, next, old);
    dropRepeatedOwners(scope, next);
    if (aspect.subresource === '' || kind.custom !== undefined)
      applyDefaults(kind, next, { keepsNulls: options.tracked });
    else if (aspect.subresource === 'status') this.#strategyOf(kind).defaultStatus?.(next);
    const { subresource } = aspect;
    normalizeObject(kind, next);
    // Records field owners before admission and strategies run, so the client does not own their changes.
    if (options.tracked !== true) {
      const nowMs = scope.world.clock.nowMs();
      const context = { kind, manager: scope.fieldManager, subresource, nowMs };
      await withVersionsIfPossible(kind, (convert) => trackUpdate({ ...context, convert }, old, next));
    }
    const attributes = { scope, operation: 'UPDATE', kind, subresource, object: next, old } as const;
    await this.#admission.admit(attributes);
    roundResources(kind, next, old);
    applyLateRules(kind, next, old);
    this.#strategyOf(kind).prepareUpdate?.(next, old, subresource, scope.world.clock.nowMs());
    normalizeObject(kind, next);
    const isTrusted = aspect.byServer === true && kind.custom === undefined;
    // A status that the server itself writes is valid, and the rest of the object was validated before.
    const findings =
      isTrusted && subresource === 'status' ? [] : await this.#findings(kind, next, old, subresource);
    metadataErrors.unshift(...finalizerErrors(next, old));
    // Kubernetes validates an update's metadata twice, so its message lists these errors twice.
    throwInvalid(kind, next, [...metadataErrors, ...metadataErrors, ...findings]);
    if (options.attempt === 1) for (const text of warningsFor(kind, next, old, subresource)) scope.warn(text);
    await this.#admission.validate(attributes);
    shareEqual(next, old);
    if (isNewGeneration(kind, subresource, { next, old }))
      next.metadata.generation = (old.metadata.generation ?? 0) + 1;
    return attributes;
  }

  /** Returns the errors of an object that is not valid. */
  #findings(kind: KindInfo, object: KubeObject, old: KubeObject | undefined, subresource = '') {
    const errors = validate(kind, object, old, subresource);
    // Further checks may be expensive, so they run only on objects that are valid so far.
    return errors.length > 0 ? errors : (this.#strategyOf(kind).validate?.(object, old) ?? []);
  }
}

export function creationAttributes(scope: RequestScope, kind: KindInfo, object: KubeObject): Attributes {
  return { scope, operation: 'CREATE', kind, subresource: '', object, old: undefined };
}

function throwInvalid(kind: KindInfo, object: KubeObject, errors: ReturnType<typeof validate>): void {
  if (errors.length > 0)
    throw statusErrors.invalid({ ...kind, ...kind.storedAs }, object.metadata.name, errors);
}
