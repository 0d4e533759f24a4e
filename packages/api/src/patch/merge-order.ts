/**
 * An item of a list after a server-side apply. `from` is 'intent' if the applied object (the intent) contains
 * the item, and 'live' if only the stored object does.
 */
export interface MergedItem {
  readonly key: string;
  readonly from: 'live' | 'intent';
  /** The item's index in the list that `from` names. */
  readonly index: number;
}

/**
 * Determines the order of a list with keys after an apply, like structured-merge-diff since v4.3. Items in
 * the intent appear in the intent's order. Other items keep their position before the next item that both
 * lists contain. Live [a, b, c], intent [c, x, a] -> [b, c, x, a].
 */
export function mergeOrder(liveOrder: readonly string[], intentOrder: readonly string[]): MergedItem[] {
  const intentKeys = new Set(intentOrder);
  const liveKeys = new Set(liveOrder);
  const sharedKeys = intentOrder.filter((key) => liveKeys.has(key));
  const result: MergedItem[] = [];
  let nextSharedKey = sharedKeys.shift();
  let liveIndex = 0;
  let intentIndex = 0;
  while (liveIndex < liveOrder.length || intentIndex < intentOrder.length) {
    const liveKey = liveOrder[liveIndex];
    const intentKey = intentOrder[intentIndex];
    if (liveKey !== undefined && !intentKeys.has(liveKey)) {
      result.push({ key: liveKey, from: 'live', index: liveIndex });
      liveIndex += 1;
    } else if (
      liveKey !== undefined &&
      liveKey !== intentKey &&
      (intentKey === undefined || liveKey !== nextSharedKey)
    ) {
      // Both lists contain this item, but it belongs to another position in the intent's order.
      liveIndex += 1;
    } else if (intentKey !== undefined) {
      result.push({ key: intentKey, from: 'intent', index: intentIndex });
      intentIndex += 1;
      if (liveKey === intentKey) liveIndex += 1;
      if (intentKey === nextSharedKey) nextSharedKey = sharedKeys.shift();
    }
  }
  return result;
}
