import { type RangeRequest, type RangeResponse, type Store, StoreError } from '@kubelab/store';

/**
 * Reads at most `limit` keys, and fewer if their values do not fit into one message. The result has the limit
 * that worked, for the next page.
 */
export async function rangePage(
  store: Pick<Store, 'range'>,
  request: RangeRequest & { readonly limit: number },
): Promise<RangeResponse & { readonly limit: number }> {
  for (let { limit } = request; ; limit = Math.ceil(limit / 4)) {
    try {
      return { ...(await store.range({ ...request, limit })), limit };
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'answerTooLarge' || limit <= 1) throw error;
    }
  }
}
