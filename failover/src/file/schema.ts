/** The JSON Schema of scenario files, for editors. `npm run generate` writes it. */
import { faultCrd } from '@kubelab/chaos';
import { scenarioFields, stepKinds, stepsMax } from '@kubelab/chaos-engine/scenario';
import { propertiesOf } from '@kubelab/world/helpers';
import { fromKeys, list } from './field-types.js';
import { faultLimits, testFormat } from './format.js';

/**
 * The schema of a `fault` step. It does not constrain field types, because scenario files accept more value
 * formats than Fault objects do, such as `5%`.
 */
function faultSchema(): object {
  const fields = faultCrd.spec.versions[0]?.schema.openAPIV3Schema.properties.spec.properties ?? {};
  const properties = Object.entries(fields)
    .filter(([name]) => name !== 'schedule' && name !== 'reason')
    .map(([name, field]) => [
      name,
      { description: propertiesOf(field).description, enum: propertiesOf(field).enum },
    ]);
  return { type: 'object', required: ['kind'], properties: Object.fromEntries(properties) };
}

export function scenarioSchema(): string {
  const stepSchema = {
    type: 'object',
    properties: { ...fromKeys([...stepKinds, 'as'], {}), fault: faultSchema() },
    oneOf: stepKinds.map((kind) => ({ required: [kind] })),
  };
  const testSchema = testFormat.schema('A kubelab scenario or failover test.');
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...testSchema,
    properties: {
      ...fromKeys(scenarioFields, {}),
      ...testSchema.properties,
      steps: {
        ...list('Steps to run instead of the standard suite.', stepSchema).schema,
        maxItems: stepsMax,
      },
    },
    anyOf: [{ required: ['steps'] }, { required: ['workload', 'client'] }],
    definitions: { limits: faultLimits.schema },
  };
  return `${JSON.stringify(schema, null, 2)}\n`;
}
