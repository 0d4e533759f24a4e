import { UsageError } from '@kubelab/terminal';
import { readCurrentContext } from '../../features/kubeconfig/read.js';
import type { CommandHost } from '../../host/command-host.js';
import { runBuiltInKubectl } from '../access/built-in-kubectl.js';

/**
 * The kubectl replacement for envtest suites. Runs the built-in kubectl with `--kubeconfig`, which envtest
 * passes, or else with KUBECONFIG.
 */
export async function runEnvtestKubectl(host: CommandHost, args: readonly string[]): Promise<number> {
  const remainingArgs = [...args];
  // Also matches "--", so that arguments after that separator are left alone.
  const flagIndex = remainingArgs.findIndex((word) => /^--(kubeconfig(=.*)?)?$/s.test(word));
  let kubeconfigPath = host.env.KUBECONFIG;
  if (remainingArgs[flagIndex] === '--kubeconfig') kubeconfigPath = remainingArgs.splice(flagIndex, 2)[1];
  else if (remainingArgs[flagIndex]?.includes('='))
    kubeconfigPath = remainingArgs.splice(flagIndex, 1)[0]?.slice('--kubeconfig='.length);
  if (kubeconfigPath === undefined || kubeconfigPath === '')
    throw new UsageError('kubectl needs --kubeconfig or KUBECONFIG', 2);
  const context = await readCurrentContext(host, kubeconfigPath);
  const { server: url, token, namespace, caPem = '', certPem = '', keyPem = '' } = context;
  const tls = { caPem, certPem, keyPem };
  return runBuiltInKubectl(host, { url, tls, token, verifiesUrlHost: true }, remainingArgs, namespace);
}
