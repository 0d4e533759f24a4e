import { until } from '../src/run.js';
import { type ComposeCluster, waitTimeoutMs } from './compose-cluster.js';

/** Waits until the three pods of examples/echo.yaml are ready. */
export async function untilEchoPodsReady({ kubectl }: ComposeCluster): Promise<void> {
  const areReady = async () => {
    const pods = (await kubectl.json('get', 'pods', '-l', 'app=echo')).items();
    const readyPods = pods.filter(
      (pod) =>
        pod.at('status.containerStatuses.0.ready') === true &&
        pod.at('metadata.deletionTimestamp') === undefined,
    );
    return readyPods.length === 3;
  };
  await until('three pods are ready', areReady, { timeoutMs: waitTimeoutMs, everyMs: 300 });
}

/**
 * Waits until the consistency checker, `kubelab verdict`, reports no problems. Until then the command fails
 * and prints its findings.
 */
export async function untilConsistencyCheckPasses({ kubelab }: ComposeCluster): Promise<void> {
  const isClean = async () => JSON.parse(await kubelab('verdict', '-o', 'json')).state === 'clean';
  await until('the verdict is clean', isClean, { timeoutMs: waitTimeoutMs, everyMs: 500 });
}
