/** Pod and Node status messages for graceful node shutdown, with the same wording as Kubernetes. */
export const shutdownMessages = {
  terminated: 'Pod was terminated in response to imminent node shutdown.',
  rejected: 'Pod was rejected as the node is shutting down.',
  notReady: 'node is shutting down',
};
