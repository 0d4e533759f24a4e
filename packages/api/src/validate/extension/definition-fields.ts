import type { CustomResourceDefinition, CustomResourceDefinitionVersion } from '../../generated/types.js';
import { definitionErrors } from '../../schema-structural/definition.js';
import type { Validator } from '../contract.js';
import type { Cursor } from '../cursor.js';

/** Checks the plain fields of a definition. `schema-structural/` checks its names, versions and schemas. */
export const definitionValidator: Validator<CustomResourceDefinition> = {
  check(definition, old) {
    const spec = definition.at('spec');
    const conversion = spec.given('conversion');
    conversion?.need('strategy')?.oneOf();
    conversion?.given('webhook')?.need('conversionReviewVersions');
    spec.need('group');
    spec.at('names').need('kind');
    spec.at('names').need('plural');
    spec.need('scope')?.oneOf();
    spec.need('versions')?.items().forEach(checkVersion);
    if (old !== undefined) {
      spec.at('group').immutable(old.spec.group);
      spec.at('names').at('plural').immutable(old.spec.names.plural);
    }
    if (definition.value !== undefined)
      for (const error of definitionErrors(definition.value, old)) definition.errors.push(error);
  },
  status: (definition, old) => definitionValidator.check?.(definition, old),
};

function checkVersion(version: Cursor<CustomResourceDefinitionVersion>): void {
  for (const column of version.each('additionalPrinterColumns')) {
    column.need('jsonPath');
    column.need('name');
    column.nonNegative('priority');
    column.need('type')?.oneOf();
  }
  version.need('name');
  for (const field of version.each('selectableFields')) field.need('jsonPath');
  const scale = version.at('subresources').given('scale');
  scale?.need('specReplicasPath');
  scale?.need('statusReplicasPath');
}
