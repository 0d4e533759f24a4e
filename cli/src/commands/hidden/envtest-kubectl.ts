import type { AddCommand } from '../../flags/add-command.js';

/**
 * Registers the internal command behind the `kubectl` script that `kubelab envtest` writes for
 * controller-runtime test suites.
 */
export const addEnvtestKubectlCommand: AddCommand = (program, host, _getDataDirectory, withExitCode) => {
  program
    .command('envtest-kubectl', { hidden: true })
    .description("run the built-in kubectl with a test suite's kubeconfig")
    .argument('[args...]')
    .helpOption(false)
    .passThroughOptions()
    .allowUnknownOption()
    .action(async (args: string[]) => {
      const { runEnvtestKubectl } = await import('../../actions/envtest/kubectl.js');
      await withExitCode(runEnvtestKubectl(host, args));
    });
};
