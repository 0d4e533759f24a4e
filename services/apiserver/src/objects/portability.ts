import { fieldErrors, isExact, statusErrors } from '@kubelab/api';
import type { Attributes } from '../admission/contract.js';
import type { Warn } from './strategy.js';

/**
 * Returns the handler for input that Kubernetes rejects and kubelab supports. The handler takes a text of the
 * form `FIELD: PROBLEM`. It throws in a `--strict` cluster, and adds a warning in other clusters.
 */
export function unportableInputHandler({ scope, kind, object }: Attributes): Warn {
  if (!isExact(scope.world)) return scope.warn;
  return (text) => {
    const [field = '', ...problem] = text.split(': ');
    throw statusErrors.invalid(kind, object.metadata.name, [
      fieldErrors.forbidden(field, problem.join(': ')),
    ]);
  };
}
