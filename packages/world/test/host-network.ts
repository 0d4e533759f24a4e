/** Returns a command that can download files. As root, the test runner cuts tests off from the network. */
export function onHostNetwork(command: string, args: readonly string[]): [command: string, args: string[]] {
  const namespace = process.env.KUBELAB_HOST_NETWORK;
  return namespace ? ['nsenter', [`--net=${namespace}`, command, ...args]] : [command, [...args]];
}
