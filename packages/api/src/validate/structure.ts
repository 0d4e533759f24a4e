import type { FieldError, KindInfo, KubeObject } from '../contract.js';
import type { PodTemplateSpec } from '../generated/types.js';
import { isObject } from '../json/json.js';
import { kindRules } from '../rules/kinds.js';
import type { SelectorLike } from '../selectors/selectors.js';
import { fieldErrors } from '../status-errors.js';
import { immutableErrors, selectorErrors } from './common.js';
import { podTemplateErrors, templateMetadataErrors } from './pod.js';
import { type SpecialChecks, typeErrors } from './type-errors.js';

/**
 * Checks required fields, enums, ranges and formats of an object with the rules of its types. Decoding
 * has checked the types already.
 */
export function structureErrors(kind: KindInfo, object: KubeObject, old?: KubeObject): FieldError[] {
  const errors = typeErrors(kind.schema, object, '', special);
  if (old === undefined) return errors;
  for (const rule of kindRules[`${kind.group}/${kind.kind}`]?.immutable ?? []) {
    const [field, forbidden] = typeof rule === 'string' ? [rule] : rule;
    const wrong = immutableErrors(field, valueAt(object, field), valueAt(old, field));
    errors.push(
      ...(wrong.length > 0 && forbidden !== undefined ? [fieldErrors.forbidden(field, forbidden)] : wrong),
    );
  }
  return errors;
}

export function valueAt(object: unknown, path: string): unknown {
  return path.split('.').reduce<unknown>((value, key) => (isObject(value) ? value[key] : undefined), object);
}

const specialTypes: SpecialChecks['types'] = {
  'meta.v1.LabelSelector': (value, path) => selectorErrors(value as SelectorLike, path),
  'core.v1.PodTemplateSpec': (value, path) => podTemplateErrors(value as PodTemplateSpec, path),
};

/**
 * Like in Kubernetes, the pods and claims of a StatefulSet are checked only when they are created, because
 * the pod template mounts volumes that only the claims provide.
 */
const specialFields: SpecialChecks['fields'] = {
  'apps.v1.StatefulSetSpec.template': (value, path) =>
    isObject(value) && isObject(value.spec)
      ? templateMetadataErrors(value, path)
      : [fieldErrors.required(`${path}.spec.containers`)],
  'apps.v1.StatefulSetSpec.volumeClaimTemplates': () => [],
};

const special: SpecialChecks = { types: specialTypes, fields: specialFields };
