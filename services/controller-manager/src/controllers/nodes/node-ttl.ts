import { type Node, nodeKind } from '@kubelab/api';
import { ignoringNotFound } from '@kubelab/client';
import type { Controller } from '../../controller.js';

const ttlAnnotation = 'node.alpha.kubernetes.io/ttl';

/**
 * The cache TTL by cluster size. The ranges overlap, so that the annotation does not flap when the node count
 * is near a boundary.
 */
const ttlRanges = [
  { nodesMin: 0, nodesMax: 100, seconds: '0' },
  { nodesMin: 90, nodesMax: 500, seconds: '15' },
  { nodesMin: 450, nodesMax: 1_000, seconds: '30' },
  { nodesMin: 900, nodesMax: 2_000, seconds: '60' },
  { nodesMin: 1_800, nodesMax: Number.POSITIVE_INFINITY, seconds: '300' },
];

/** Tells Kubernetes' kubelets how long they may cache ConfigMaps and Secrets, by the size of the cluster. */
export const nodeTtlController: Controller = {
  name: 'ttl',
  workers: 1,
  start: (context, queue) => {
    const nodes = context.informer<Node>(nodeKind);
    nodes.addHandlers({
      changed: (node, _old, trace) => newTtlOf(node) && queue.add(node.metadata.name, trace),
    });
    return async (name, callContext) => {
      const node = nodes.get(name);
      const seconds = node && newTtlOf(node);
      if (node === undefined || seconds === undefined) return undefined;
      const patch = { metadata: { annotations: { [ttlAnnotation]: seconds } } };
      await ignoringNotFound(context.client.for(nodeKind).patch(node, 'merge', patch, callContext));
      return undefined;
    };

    /** Returns undefined if the node's annotation needs no update. */
    function newTtlOf({ metadata }: Node): string | undefined {
      const matchingRanges = ttlRanges.filter(
        ({ nodesMin, nodesMax }) => nodesMin <= nodes.size && nodes.size <= nodesMax,
      );
      const isUpToDate = matchingRanges.some(
        ({ seconds }) => seconds === metadata.annotations?.[ttlAnnotation],
      );
      return isUpToDate ? undefined : matchingRanges[0]?.seconds;
    }
  },
};
