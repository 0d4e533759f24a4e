// The entry point of the scheduler process. Runs kubelab's scheduler, or an external scheduler binary if the
// flags name one.

import { clientFlags, programConfigOf, runComponent } from '@kubelab/component';
import { readUserFile, withFileName } from '@kubelab/world';
import { startScheduler } from './start.js';

void runComponent({
  component: 'scheduler',
  about: 'Assigns each unscheduled pod to a node.',
  example: '--apiserver 127.0.0.1:6454,127.0.0.1:6455',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    config: {
      kind: 'path',
      description: 'a KubeSchedulerConfiguration: profiles, plugins and their args',
      default: '',
    },
    ...clientFlags,
  },
  start: async (world, config, flags) => {
    const configPath = flags.config;
    const commonConfig = { ...config, apiservers: flags.apiserver };
    // `program` describes the external scheduler binary, if the flags name one.
    const program = programConfigOf(flags);
    if (program !== undefined) {
      const { startProgram } = await import('./program.js');
      return startProgram(world, commonConfig, { program, configPath });
    }
    const configuration = configPath === '' ? undefined : await readUserFile(world.disk, configPath);
    return startScheduler(world, {
      ...commonConfig,
      configuration,
      kubeconfig: flags.kubeconfig || undefined,
    }).catch((error: unknown) => {
      throw withFileName(configPath, error);
    });
  },
});
