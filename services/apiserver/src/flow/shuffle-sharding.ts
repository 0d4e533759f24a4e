import { createHash } from 'node:crypto';

/**
 * Shuffle sharding: deterministically picks `handSize` of the `queueCount` queues for a flow. Two flows
 * rarely get the same set, so if one flow fills its queues, every other flow most likely still has a free
 * queue (https://kubernetes.io/docs/concepts/cluster-administration/flow-control/#queuing).
 */
export function shuffleShard(
  schema: string,
  distinguisher: string,
  queueCount: number,
  handSize: number,
): number[] {
  const digest = createHash('sha256').update(`${schema}\0${distinguisher}`).digest();
  let hash = digest.readBigUInt64LE();
  const hand: number[] = [];
  for (let remainingQueues = queueCount; hand.length < Math.min(handSize, queueCount); remainingQueues -= 1) {
    let queueIndex = Number(hash % BigInt(remainingQueues));
    hash /= BigInt(remainingQueues);
    // Skips the queues that have already been picked.
    for (const pickedIndex of [...hand].sort((a, b) => a - b)) if (queueIndex >= pickedIndex) queueIndex += 1;
    hand.push(queueIndex);
  }
  return hand;
}
