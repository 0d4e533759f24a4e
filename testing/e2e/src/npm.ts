import { onHostNetwork } from '@kubelab/world/host-network';
import { mustRun } from './run.js';

/**
 * Runs npm in `cwd`. The test runner moves NODE_EXTRA_CA_CERTS to KUBELAB_NPM_CA_CERTS; this function
 * restores the variable, because npm may need those certificates to reach its registry.
 */
export function runNpm(cwd: string, ...args: readonly string[]): Promise<string> {
  const { NODE_EXTRA_CA_CERTS = process.env.KUBELAB_NPM_CA_CERTS } = process.env;
  return mustRun(...onHostNetwork('npm', args), { cwd, env: { NODE_EXTRA_CA_CERTS }, timeoutMs: 420_000 });
}
