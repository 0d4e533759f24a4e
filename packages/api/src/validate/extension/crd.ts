// Adapts the CRD checks in schema-structural/ to the interfaces that all built-in kinds use for validation
// errors and warnings.

import type { CustomResourceDefinition } from '../../generated/types.js';
import { definitionErrors, namesErrors, unknownFormatWarnings } from '../../schema-structural/definition.js';
import type { Warner } from '../../warnings/contract.js';
import type { Validator } from '../contract.js';

export const crdValidator: Validator<CustomResourceDefinition> = {
  check({ value, errors }, old) {
    if (value !== undefined) for (const error of definitionErrors(value, old)) errors.push(error);
  },
  checkStatus({ value, errors }) {
    for (const error of namesErrors(value?.status?.acceptedNames ?? {}, 'status.acceptedNames'))
      errors.push(error);
  },
};

export const crdWarner: Warner<CustomResourceDefinition> = {
  warnings: ({ value }, old) => unknownFormatWarnings(value?.spec, old?.spec),
};
