/** The texts are the same as in Kubernetes. */
export const shutdownMessages = {
  terminated: 'Pod was terminated in response to imminent node shutdown.',
  rejected: 'Pod was rejected as the node is shutting down.',
  notReady: 'node is shutting down',
};
