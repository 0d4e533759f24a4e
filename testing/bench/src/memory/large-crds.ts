import type { CustomResourceDefinition, Schema } from '@kubelab/api';

const group = 'memory.bench.kubelab.dev';
/** Number of fields in a section. A CRD's `spec` has as many sections as its size requires. */
const fieldsPerSection = 12;
const description =
  'A field of a generated definition; operators of databases and meshes describe each of theirs at about this length.';

/**
 * Creates CRDs like those of large operators: nested objects with descriptions, patterns, defaults and
 * a CEL rule. The same arguments always give the same CRDs.
 */
export function generateLargeCrds(count: number, totalBytes: number): CustomResourceDefinition[] {
  return Array.from({ length: count }, (_, index) => generateCrd(index, totalBytes / count));
}

function generateCrd(index: number, bytes: number): CustomResourceDefinition {
  const names = { kind: `Large${index}`, plural: `large${index}s` };
  const sectionBytes = JSON.stringify(generateSection(index, 0)).length;
  const sectionCount = Math.max(1, Math.round(bytes / sectionBytes));
  const properties = Object.fromEntries(
    Array.from({ length: sectionCount }, (_, sectionIndex) => [
      `section${sectionIndex}`,
      generateSection(index, sectionIndex),
    ]),
  );
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${names.plural}.${group}` },
    spec: {
      group,
      names,
      scope: 'Namespaced',
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: {
            openAPIV3Schema: {
              type: 'object',
              properties: { spec: { type: 'object', properties }, status: { type: 'object' } },
            },
          },
        },
      ],
    },
  };
}

function generateSection(definitionIndex: number, sectionIndex: number): Schema {
  const fields = Array.from({ length: fieldsPerSection }, (_, index): [string, Schema] => {
    const name = `field${index}`;
    const baseSchema = { description: `${description} (${definitionIndex}.${sectionIndex}.${index})` };
    if (index % 3 === 0) return [name, { ...baseSchema, type: 'integer', minimum: 0, default: index }];
    if (index % 3 === 1)
      return [name, { ...baseSchema, type: 'string', maxLength: 63, pattern: '^[a-z0-9-]*$' }];
    return [name, { ...baseSchema, type: 'array', maxItems: 16, items: { type: 'string', maxLength: 63 } }];
  });
  return {
    type: 'object',
    properties: Object.fromEntries(fields),
    'x-kubernetes-validations': [{ rule: 'self.field0 >= 0', message: 'field0 is not negative' }],
  };
}
