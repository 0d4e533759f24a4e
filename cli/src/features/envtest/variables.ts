import { UsageError } from '@kubelab/terminal';
import type { StartOptions } from 'kubelab';
import { simulatedNodesMax } from 'kubelab/options';
import type { Environment } from './contract.js';

/**
 * The components that run alongside the envtest apiserver. All are disabled unless an environment variable
 * enables them.
 */
type Components = Pick<StartOptions, 'controllers' | 'scheduler' | 'simulatedNodes' | 'faultObjects'>;

/** Reads the variables KUBELAB_ENVTEST_*. Throws UsageError. */
export async function readEnvtestVariables(env: Environment): Promise<Components> {
  const simulatedNodes = parseNodeCount(env.KUBELAB_ENVTEST_NODES || '0');
  // Simulated nodes turn on the controllers and the scheduler by default, because otherwise no pod would be
  // scheduled to the nodes.
  const controllerOptions = await readControllers(
    env.KUBELAB_ENVTEST_CONTROLLERS || (simulatedNodes > 0 ? 'all' : 'none'),
  );
  return {
    ...controllerOptions,
    simulatedNodes,
    faultObjects: parseFaultsFlag(env.KUBELAB_ENVTEST_FAULTS || 'false'),
  };
}

function parseFaultsFlag(text: string): boolean {
  if (['true', '1', 'false', '0'].includes(text)) return text === 'true' || text === '1';
  throw new UsageError(`KUBELAB_ENVTEST_FAULTS must be true or false, not '${text}'`, 2);
}

function parseNodeCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= simulatedNodesMax) return Number(text);
  throw new UsageError(`KUBELAB_ENVTEST_NODES must be from 0 to ${simulatedNodesMax}, not '${text}'`, 2);
}

async function readControllers(text: string): Promise<Pick<Components, 'controllers' | 'scheduler'>> {
  if (text === 'all' || text === 'none') return { controllers: text === 'all', scheduler: text === 'all' };
  const { controllers } = await import('@kubelab/controller-manager');
  const validNames = ['scheduler', ...controllers.map(({ name }) => name)].sort();
  const requestedNames = text.split(',').map((name) => name.trim());
  const unknownName = requestedNames.find((name) => !validNames.includes(name));
  if (unknownName !== undefined)
    throw new UsageError(
      `KUBELAB_ENVTEST_CONTROLLERS has '${unknownName}'; it takes all, none, or a list of: ${validNames.join(', ')}`,
      2,
    );
  return {
    controllers: requestedNames.filter((name) => name !== 'scheduler'),
    scheduler: requestedNames.includes('scheduler'),
  };
}
