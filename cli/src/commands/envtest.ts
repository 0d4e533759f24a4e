import type { AssetFlags } from '../features/envtest/assets.js';
import type { AddCommand } from '../flags/add-command.js';
import { examples } from '../flags/help.js';
import { versionOption } from '../flags/version-option.js';

const environmentHelp = `
Environment variables, read when the test suite runs:
  KUBELAB_ENVTEST_CONTROLLERS  none (default), all, or names: garbage-collector,namespace
  KUBELAB_ENVTEST_NODES        number of simulated nodes; if set, all controllers run by default
  KUBELAB_ENVTEST_FAULTS       true: tests can inject faults by creating Fault objects`;

export const addEnvtestCommand: AddCommand = (program, host) => {
  program
    .command('envtest')
    .description(
      "print the path of a directory with etcd, kube-apiserver and kubectl for controller-runtime's envtest",
    )
    .option(
      '--directory <dir>',
      'write the executables to this directory (default: under ~/.cache/kubelab/envtest)',
    )
    .addOption(versionOption())
    .addHelpText('after', environmentHelp)
    .addHelpText(
      'after',
      examples(
        'export KUBEBUILDER_ASSETS="$(kubelab envtest)"',
        'KUBELAB_ENVTEST_CONTROLLERS=all go test -count=1 ./...',
      ),
    )
    .action(async (flags: AssetFlags) => {
      const { envtest } = await import('../actions/envtest/envtest.js');
      await envtest(host, flags);
    });
};
