import type { Query, RequestInfo } from '../request/request-info.js';

/** The same value as in kube-apiserver (request/config.go). */
const objectsPerSeat = 100;
/**
 * One request takes at most this share of its priority level. Kubernetes also limits it to 10 seats. Here it
 * may take more, because this server has one thread, which a few long lists keep busy.
 */
const shareMax = 0.15;

/**
 * Estimates a request's cost in seats, the concurrency unit of API Priority and Fairness. Lists take more
 * than one, depending on how many objects are read for them. `countObjects` returns the number of stored
 * objects.
 */
export function estimateSeats(
  info: RequestInfo,
  query: Query,
  { levelSeats, countObjects }: { readonly levelSeats: number; readonly countObjects: () => number },
): number {
  if (!info.resource || info.verb !== 'list') return 1;
  const readParameter = (name: string) => query[name]?.[0] ?? '';
  if (/(^|,)metadata\.name=/.test(readParameter('fieldSelector'))) return 1;
  const objectCount = countObjects();
  const limit = Number(readParameter('limit')) || objectCount;
  const isPage =
    readParameter('continue') !== '' || (limit < objectCount && readParameter('resourceVersion') !== '0');
  const hasSelector = readParameter('labelSelector') !== '' || readParameter('fieldSelector') !== '';
  const objectsRead = !isPage ? objectCount : hasSelector ? objectCount + limit : 2 * limit;
  const seatsMax = Math.max(1, Math.floor(levelSeats * shareMax));
  return Math.min(seatsMax, Math.max(1, Math.ceil(objectsRead / objectsPerSeat)));
}
