import { ApiError, type Pod, podKind } from '@kubelab/api';
import type { PodSelection } from '@kubelab/chaos';
import { type Client, isNotFound } from '@kubelab/client';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';

/**
 * Deletes the named pod, or random ones that match the selector, without a grace period. Rejects
 * with WireError if it deletes none. An error after the first deletion goes to `onPartialFailure` instead.
 */
export async function killPods(
  world: World,
  client: Client,
  fault: PodSelection,
  onPartialFailure: (problem: string) => void,
): Promise<readonly string[]> {
  const { namespace, name, selector, count = 1 } = fault;
  const podClient = client.for<Pod>(podKind);
  try {
    const candidateNames =
      name !== undefined
        ? [name]
        : (await podClient.list({ namespace, labelSelector: selector ?? '' })).items
            .filter((pod) => pod.metadata.deletionTimestamp === undefined)
            .map((pod) => pod.metadata.name ?? '');
    const chosenNames = pickRandom(world, candidateNames, count);
    if (chosenNames.length === 0)
      throw new WireError('notFound', `no pod in namespace ${namespace} has the labels ${selector}`);
    const killedPods: string[] = [];
    for (const pod of chosenNames) {
      try {
        await podClient.delete({ namespace, name: pod }, { gracePeriodSeconds: 0 });
        killedPods.push(`${namespace}/${pod}`);
      } catch (error) {
        // Somebody else deleted the pod first. This is an error only if the pod was chosen by name.
        if (isNotFound(error) && name === undefined) continue;
        if (killedPods.length === 0 || !(error instanceof ApiError)) throw error;
        onPartialFailure(`${namespace}/${pod}: ${error.message}`);
        break;
      }
    }
    return killedPods;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new WireError(isNotFound(error) ? 'notFound' : 'unavailable', error.message, { cause: error });
  }
}

function pickRandom(world: World, candidateNames: readonly string[], count: number): string[] {
  const remainingNames = [...candidateNames];
  const chosenNames: string[] = [];
  while (chosenNames.length < count && remainingNames.length > 0)
    chosenNames.push(...remainingNames.splice(world.random.int(remainingNames.length), 1));
  return chosenNames;
}
