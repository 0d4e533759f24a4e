import { browserCluster } from '../tab/browser-cluster.js';

/** Returns what the user types to run the CLI for this cluster. */
export function cliCommand(): string {
  return browserCluster.value ? 'kubelab' : './kubelab';
}
