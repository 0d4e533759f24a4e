import { isObserver, kindOf } from '@kubelab/chaos';
import { parseInstanceName } from '@kubelab/topology';

/**
 * Returns whether two components communicate over kubelab's RPC protocol (packages/wire), so that a link
 * fault between them has an effect.
 */
export function areLinked(from: string, to: string): boolean {
  // Observers, such as the chaos engine and the dashboard, are exempt so that faults can always be healed.
  if (from === to || isObserver(from) || isObserver(to)) return false;
  return isClientOf(from, to) || isClientOf(to, from);
}

function isClientOf(client: string, server: string): boolean {
  return parseInstanceName(client)?.description.calledKinds.includes(kindOf(server) ?? '') === true;
}

/** Explains why a link fault cannot be set between two components, and suggests an alternative. */
export function explainMissingLink(from: string, to: string): string {
  const pair = `${from} and ${to}`;
  for (const component of [from, to]) {
    if (isObserver(component))
      return `the links of ${component} cannot have faults, because ${component} is needed to heal faults`;
    if (kindOf(component) === 'endpoint')
      return `${component} forwards raw HTTPS traffic, which link faults do not affect: kill, pause or stop ${component}, or the apiserver behind it`;
  }
  const kinds = [kindOf(from), kindOf(to)];
  if (kinds.every((kind) => kind === 'kube-proxy' || kind === 'kubelet' || kind === 'load-balancer'))
    return (
      `${pair} exchange pod traffic, which link faults do not affect: ` +
      'use partition with --whole-node, podPartition or podDelay, kill pods, ' +
      'or pause, stop or kill either component'
    );
  return `${pair} do not talk to each other: components talk to apiservers, apiservers to etcd-raft members and to nodes`;
}
