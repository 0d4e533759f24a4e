import type { Namespace } from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { validateDnsLabel, validateQualifiedName } from '../formats.js';
import { validateQualifiedFinalizer } from '../metadata.js';

export const namespaceValidator: Validator<Namespace> = {
  nameFormat: validateDnsLabel,
  requiresQualifiedFinalizers: true,
  check(namespace) {
    const finalizers = namespace.at('spec').at('finalizers');
    for (const name of finalizers.items().map((item) => item.withErrorPath(finalizers))) {
      name.checkFormat(validateQualifiedName);
      name.checkFormat(validateQualifiedFinalizer);
    }
  },
  checkStatus(namespace, old) {
    // Kubernetes capitalizes `Phase` in this error path.
    const phase = namespace.at('status').at('phase').withErrorPath('status.Phase');
    if (old.metadata.deletionTimestamp === undefined)
      phase.mustEqual('Active', "may only be 'Active' if `deletionTimestamp` is empty");
    else phase.mustEqual('Terminating', "may only be 'Terminating' if `deletionTimestamp` is not empty");
  },
};
