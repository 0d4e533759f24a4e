// Runs the chaos engine inside the CLI process, for faults that must also work in a cluster without the chaos
// service (chaos-0).
import { type WireContext, WireError } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { type Addresses, ComponentCalls } from './component-calls.js';
import { ChaosEngine } from './engine.js';
import { createSupervisorControl } from './process-control.js';
import { emptyState } from './state-file.js';

const closeTimeoutMs = 10_000;
const pollMs = 50;

export interface TemporaryEngine extends Pick<ChaosEngine, 'inject' | 'heal'> {
  /**
   * Waits up to 10 s until the faults that were healed or rejected are undone, and then stops the engine.
   * Returns commands that repair the components that still have faults.
   */
  close(): Promise<string[]>;
}

export interface TemporaryEngineOptions {
  readonly components: Addresses;
  readonly supervisor: Address;
  readonly tls: TlsMaterial;
}

/** Starts an engine that has its state only in memory. It does not use the API, so it cannot target pods. */
export async function startTemporaryEngine(
  context: WireContext,
  { components, supervisor, tls }: TemporaryEngineOptions,
): Promise<TemporaryEngine> {
  const { world, telemetry } = context;
  const calls = new ComponentCalls(context, tls, components);
  const processes = createSupervisorControl(context, { address: supervisor, tls });
  const rejectPodFault = (): Promise<never> =>
    Promise.reject(new WireError('unimplemented', 'faults of pods and whole nodes need chaos-0'));
  let state = emptyState;
  const engine = await ChaosEngine.start({
    world,
    log: telemetry.log,
    name: telemetry.instance,
    calls,
    processes,
    stateFile: {
      read: async () => state,
      write: async (newState) => {
        state = newState;
      },
    },
    lookUp: rejectPodFault,
    killPods: rejectPodFault,
  });
  // `state.owned` lists, by component, the faults that the engine has applied and not yet undone.
  const listRepairCommands = (): string[] =>
    Object.entries(state.owned).map(([name, appliedFaults]) => {
      const isOnlyPaused = appliedFaults.process !== null && appliedFaults.links.length === 0;
      return `kubelab ${isOnlyPaused ? 'resume' : 'restart'} ${name}`;
    });
  return {
    inject: (fault, options) => engine.inject(fault, options),
    heal: (id) => engine.heal(id),
    close: async () => {
      const untilMs = world.clock.monotonicMs() + closeTimeoutMs;
      while (listRepairCommands().length > 0 && world.clock.monotonicMs() < untilMs)
        await world.timers.sleep(pollMs);
      engine.stop();
      await Promise.all([processes.close(), calls.close()]);
      return listRepairCommands();
    },
  };
}
