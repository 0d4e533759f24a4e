import {
  type CustomResourceDefinitionVersion,
  type FieldError,
  fieldErrors,
  getField,
  goText,
  isObject,
  type KubeObject,
  parseFieldPath,
} from '@kubelab/api';
import { goType } from './go-type.js';

/** The paths of the custom resource fields that its /scale subresource maps to. */
export interface ScalePaths {
  readonly spec: readonly string[];
  readonly status: readonly string[];
  readonly selector: readonly string[] | undefined;
}

const replicasMax = 2 ** 31 - 1;

export function scalePathsOf({ subresources }: CustomResourceDefinitionVersion): ScalePaths | undefined {
  const scale = subresources?.scale;
  if (scale === undefined) return undefined;
  const parse = (path: string) => parseFieldPath(path) ?? path.slice(1).split('.');
  return {
    spec: parse(scale.specReplicasPath),
    status: parse(scale.statusReplicasPath),
    selector: scale.labelSelectorPath ? parse(scale.labelSelectorPath) : undefined,
  };
}

/**
 * Checks that the replica counts and the selector are valid for a Scale object, even if the CRD's schema
 * allows other values.
 */
export function scaleErrors(paths: ScalePaths, object: KubeObject, isStatusUpdate: boolean): FieldError[] {
  return [
    ...(isStatusUpdate ? [] : valueErrors(object, paths.spec, 'int64')),
    ...valueErrors(object, paths.status, 'int64'),
    ...(paths.selector === undefined ? [] : valueErrors(object, paths.selector, 'string')),
  ];
}

function valueErrors(object: KubeObject, path: readonly string[], type: 'int64' | 'string'): FieldError[] {
  const field = `.${path.join('.')}`;
  const value = path.reduce<unknown>(
    (inner, name) => (isObject(inner) ? getField(inner, name) : undefined),
    object,
  );
  if (value === undefined) return [];
  if (goType(value) !== type) {
    const why = `${field} accessor error: ${goText(value)} is of the type ${goType(value)}, expected ${type}`;
    return [fieldErrors.invalid(field, type === 'string' ? '' : 0, why)];
  }
  const replicas = type === 'string' ? 0 : Number(value);
  if (replicas < 0) return [fieldErrors.invalid(field, value, 'should be a non-negative integer')];
  return replicas > replicasMax
    ? [fieldErrors.invalid(field, value, `should be less than or equal to ${replicasMax}`)]
    : [];
}
