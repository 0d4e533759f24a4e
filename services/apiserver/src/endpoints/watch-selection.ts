import type { KindInfo } from '@kubelab/api';
import type { ApiCall } from '../request/contract.js';
import { type ObjectFilter, selection } from './list.js';

/** When a kind has this many selections, all are forgotten. Open watches keep theirs. */
const selectionsMax = 32;
/** Longer selections are not shared. */
const textLengthMax = 512;
const selections = new WeakMap<KindInfo, Map<string, ObjectFilter>>();

/**
 * Returns the same function for watches that select the same objects. Its selectors then stay in the
 * CPU cache while an event passes all watches. Throws 400 for an invalid selector.
 */
export function watchSelection(
  kind: KindInfo,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  { query }: Pick<ApiCall, 'query'>,
): ObjectFilter {
  const text = JSON.stringify([namespace, name, query.labelSelector, query.fieldSelector]);
  const known = selections.get(kind) ?? new Map<string, ObjectFilter>();
  const selects = known.get(text) ?? selection(kind, namespace, name, { query }).selects;
  if (known.size >= selectionsMax) known.clear();
  if (text.length <= textLengthMax) selections.set(kind, known.set(text, selects));
  return selects;
}
