import {
  type CustomResourceDefinitionVersion,
  jsonPathText,
  type KubeObject,
  parseJsonPath,
} from '@kubelab/api';
import { ageColumn, ageText, type Cell, type Column, nameColumn } from '@kubelab/api/printing';

type ColumnDefinition = NonNullable<CustomResourceDefinitionVersion['additionalPrinterColumns']>[number];

const columnTypes = ['string', 'integer', 'boolean', 'date'] as const;

/** The columns that `kubectl get` prints for a custom resource: those of its CRD, or its age. */
export function customColumns({ additionalPrinterColumns = [] }: CustomResourceDefinitionVersion): Column[] {
  if (additionalPrinterColumns.length === 0) return [nameColumn, { ...ageColumn, type: 'date' }];
  return [nameColumn, ...additionalPrinterColumns.map(columnOf)];
}

function columnOf({ name, type, jsonPath, priority, description, format }: ColumnDefinition): Column {
  const selectValues = parseJsonPath(jsonPath, 'kubernetes');
  const columnType = columnTypes.find((candidate) => candidate === type);
  return {
    name,
    type: columnType ?? 'number',
    priority: priority ?? 0,
    description: description ?? '',
    format: format ?? '',
    cell: (object: KubeObject, nowMs: number) => {
      const [value] = selectValues?.(object) ?? [];
      return value === undefined || value === null ? null : cellOf(value, type, nowMs);
    },
  };
}

/** Like in Kubernetes, a value is omitted if its type differs from the column's. */
function cellOf(value: unknown, type: string, nowMs: number): Cell {
  switch (type) {
    case 'integer':
      return typeof value === 'bigint' ? String(value) : typeof value === 'number' ? Math.trunc(value) : null;
    case 'number':
      return typeof value === 'number' ? value : typeof value === 'bigint' ? Number(value) : null;
    case 'boolean':
      return typeof value === 'boolean' ? value : null;
    case 'date':
      return typeof value === 'string'
        ? Number.isNaN(Date.parse(value))
          ? '<invalid>'
          : ageText(value, nowMs)
        : null;
    default:
      return jsonPathText(value);
  }
}
