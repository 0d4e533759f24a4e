import type { AddCommand } from '../flags/add-command.js';
import { defineScenarioCommand } from './scenario.js';

/**
 * Registers `kubelab scenario` for the Node.js CLI, with support for failover tests. This is separate from
 * scenario.ts, because the in-browser simulator shares that file and cannot run the real pods that failover
 * tests need.
 */
export const addScenarioCommand: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  const addCommand = defineScenarioCommand(async (options) => {
    const { runScenarioOrTest } = await import('../actions/failover/in-running-cluster.js');
    return runScenarioOrTest(host, getDataDirectory(), options);
  });
  addCommand(program, host, getDataDirectory, withExitCode);
};
