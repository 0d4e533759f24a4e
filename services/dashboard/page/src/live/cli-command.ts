import { browserCluster } from '../tab/browser-cluster.js';
import { components } from './live.js';

/** Returns what the user types to run the CLI for this cluster. */
export function cliCommand(): string {
  if (browserCluster.value) return 'kubelab';
  const isCompose = components.value.some(({ component }) => component === 'load-balancer');
  return isCompose ? './kubelab' : 'npx --no kubelab';
}
