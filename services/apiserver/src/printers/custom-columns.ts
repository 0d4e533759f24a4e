import type { KindInfo } from '@kubelab/api';
import type { Column } from '@kubelab/api/printing';

const columnsByKind = new WeakMap<KindInfo, readonly Column[]>();

/** Registers the `kubectl get` columns that a CustomResourceDefinition declares. */
export function setCustomColumns(kind: KindInfo, columns: readonly Column[]): void {
  columnsByKind.set(kind, columns);
}

/** Returns undefined for kinds that are not custom resources. */
export function getCustomColumns(kind: KindInfo): readonly Column[] | undefined {
  return columnsByKind.get(kind);
}
