import type { Scale } from '@kubelab/api';
import { ageColumn, type Column, column, integerType, nameColumn } from '@kubelab/api/printing';

/** Columns for `kubectl get deployment x --subresource=scale`. */
export const scaleColumns: readonly Column[] = [
  { ...nameColumn, format: '' },
  column<Scale>('Desired', ({ spec }) => spec?.replicas ?? 0, integerType),
  column<Scale>('Available', ({ status }) => status?.replicas ?? 0, integerType),
  ageColumn,
];
