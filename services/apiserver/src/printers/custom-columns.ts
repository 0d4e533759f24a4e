import type { KindInfo } from '@kubelab/api';
import type { Column } from '@kubelab/api/printing';

const columnsOf = new WeakMap<KindInfo, readonly Column[]>();

/** Registers the `kubectl get` columns that a CustomResourceDefinition declares. */
export function setCustomColumns(kind: KindInfo, columns: readonly Column[]): void {
  columnsOf.set(kind, columns);
}

/** Returns undefined for kinds that are not custom resources. */
export function columnsOfCustom(kind: KindInfo): readonly Column[] | undefined {
  return columnsOf.get(kind);
}
