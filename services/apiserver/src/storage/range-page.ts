import { type RangeRequest, type RangeResponse, type Store, StoreError } from '@kubelab/store';

/**
 * Reads up to `limit` keys from etcd, and retries with a smaller limit if the response is too large. Returns
 * the limit that succeeded, so that the caller can use it for the next page.
 */
export async function readRangePage(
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
