import type { ApiCluster } from '../api/api-cluster.js';

/**
 * Counts the scheduled pods whose `app` label has the given value. Kubernetes closes a watch that falls
 * behind, so `count` resumes the watch from the last resourceVersion, like an informer.
 */
export async function watchBoundPods(
  cluster: ApiCluster,
  app: string,
): Promise<{ count(): Promise<number>; stop(): void }> {
  let boundCount = 0;
  let resourceVersion = '0';
  let partialLine = '';
  let isWatchClosed = false;
  const onChunk = (chunk: Buffer) => {
    const lines = (partialLine + chunk.toString('latin1')).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      if (line.startsWith('{"type":"ADDED"')) boundCount += 1;
      // A "too old resource version" error event has no resourceVersion. The next watch then starts at 0 and
      // recounts all bound pods.
      resourceVersion = /"resourceVersion":"(\d+)"/.exec(line)?.[1] ?? '0';
    }
  };
  const openWatch = () => {
    if (resourceVersion === '0') boundCount = 0;
    isWatchClosed = false;
    const selectors = { labelSelector: `app=${app}`, fieldSelector: 'spec.nodeName!=' };
    const query = new URLSearchParams({ watch: '1', resourceVersion, ...selectors });
    return cluster.watch(`/api/v1/pods?${query}`, onChunk, () => {
      isWatchClosed = true;
    });
  };
  let closeWatch = await openWatch();
  return {
    count: async () => {
      if (isWatchClosed) {
        closeWatch();
        closeWatch = await openWatch();
      }
      return boundCount;
    },
    stop: () => closeWatch(),
  };
}
