import { EmbeddedEngine, FaultController, type FaultObject, faultKind } from '@kubelab/chaos-engine/embedded';
import type { Telemetry } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { ApplyContext } from './apply.js';
import { ClusterOptionError } from './errors.js';
import type { FaultInjector } from './faults.js';

export interface FaultObjects {
  /** Resolves when the kind Fault is served, and each Fault object is injected, refused or scheduled. */
  untilHandled(): Promise<void>;
  /** Heals the active faults. Their objects get the phase Healed. */
  heal(): Promise<unknown>;
  stop(): Promise<unknown>;
}

/**
 * Runs the controller for Fault custom resources inside an in-process cluster, so that tests can inject
 * faults through the Kubernetes API. `injector` applies the faults.
 */
export function startFaultObjects(
  world: World,
  telemetry: Telemetry,
  { client, until }: ApplyContext,
  injector: FaultInjector,
): FaultObjects {
  let isStopped = false;
  const engine = new EmbeddedEngine(world, async (fault) => {
    if (isStopped) throw new WireError('unavailable', 'the cluster is stopping');
    try {
      return await injector.inject(fault);
    } catch (error) {
      if (!(error instanceof ClusterOptionError)) throw error;
      throw new WireError('invalidArgument', error.message, { cause: error });
    }
  });
  const controller = new FaultController({ world, telemetry, client, engine });
  controller.start();
  const areFaultsHandled = async () =>
    controller.synced &&
    (await client.for<FaultObject>(faultKind).list()).items.every(
      ({ status }) => status?.phase !== undefined,
    );
  return {
    untilHandled: () => until('Fault objects are handled', areFaultsHandled),
    heal: () => engine.heal(),
    stop: () => {
      isStopped = true;
      controller.stop();
      return engine.heal();
    },
  };
}
