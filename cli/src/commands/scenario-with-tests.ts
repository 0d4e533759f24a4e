import type { AddCommand } from '../flags/add-command.js';
import { scenarioCommands } from './scenario.js';

/** Adds `kubelab scenario` with failover tests, which need real pods and are missing in a browser tab. */
export const addScenario: AddCommand = (program, host, getDataDirectory, withExitCode) => {
  const add = scenarioCommands(async (options) => {
    const { runScenarioOrTest } = await import('../actions/failover/in-running-cluster.js');
    return runScenarioOrTest(host, getDataDirectory(), options);
  });
  add(program, host, getDataDirectory, withExitCode);
};
