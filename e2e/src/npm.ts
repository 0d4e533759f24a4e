import { mustRun } from './run.js';

/** Runs npm in a folder, with the certificates that the test runner withholds from other programs. */
export function npm(cwd: string, ...args: readonly string[]): Promise<string> {
  const { NODE_EXTRA_CA_CERTS = process.env.KUBELAB_NPM_CA_CERTS } = process.env;
  return mustRun('npm', args, { cwd, env: { NODE_EXTRA_CA_CERTS }, timeoutMs: 420_000 });
}
