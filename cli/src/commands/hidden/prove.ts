import { type OciRuntimeName, ociRuntimeNames } from '@kubelab/supervisor/cluster';
import type { AddCommand } from '../../flags/add-command.js';
import { choiceParser } from '../../host/option-values.js';

/**
 * Registers the internal command `kubelab prove`, a self-test that checks whether an OCI runtime can run
 * containers on this machine.
 */
export const addSelfTestCommand: AddCommand = (program, host, getDataDirectory) => {
  program
    .command('prove', { hidden: true })
    .description('start a container, and run a command in it')
    .argument('<oci-runtime>', ociRuntimeNames.join(', '), choiceParser(ociRuntimeNames))
    .option('--terminal', 'also run a command with a terminal', false)
    .action(async (ociRuntime: OciRuntimeName, { terminal }: { terminal: boolean }) => {
      const { runSelfTestChild } = await import('../../features/machine/self-test.adapter.js');
      await runSelfTestChild(host, getDataDirectory(), { ociRuntime, terminal });
    });
};
