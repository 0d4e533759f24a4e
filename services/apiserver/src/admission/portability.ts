import { fieldErrors, isExact, statusErrors, type Versioned, withoutExactRules } from '@kubelab/api';
import type { Attributes } from './contract.js';

const builtInOwnerVersions = ['v1', 'apps/v1', 'batch/v1'];

/**
 * Returns the version whose rules apply to an object. `--strict` spares what built-in controllers derive from
 * other objects, because a template that was stored without `--strict` must still create the same pods.
 */
export function versionFor({ scope, object }: Attributes): Versioned {
  const isDerived =
    isExact(scope.world) &&
    object.metadata.ownerReferences?.some(
      ({ controller, apiVersion }) => controller === true && builtInOwnerVersions.includes(apiVersion),
    );
  return isDerived ? withoutExactRules(scope.world) : scope.world;
}

/**
 * Returns the handler for input that Kubernetes rejects and kubelab supports. The handler takes a text of the
 * form `FIELD: PROBLEM`. It throws in a `--strict` cluster, and adds a warning in other clusters.
 */
export function unportableInputHandler(attributes: Attributes): (text: string) => void {
  const { scope, kind, object } = attributes;
  if (!isExact(versionFor(attributes))) return scope.warn;
  return (text) => {
    const [field = '', ...problem] = text.split(': ');
    throw statusErrors.invalid(kind, object.metadata.name, [
      fieldErrors.forbidden(field, problem.join(': ')),
    ]);
  };
}
