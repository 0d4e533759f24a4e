import { ApiError, type Service, serviceKind } from '@kubelab/api';
import { withApiClient } from '@kubelab/supervisor/api-client';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import type { ComponentStatus } from '@kubelab/supervisor/control';
import { emptyServices } from '../../cluster/empty-services.js';
import type { CommandHost } from '../../host/command-host.js';

const deadlineMs = 3_000;
const namesMax = 4;

type Component = Pick<ComponentStatus, 'name' | 'kind' | 'role' | 'ready' | 'state'>;

export interface Health {
  readonly health: 'ready' | 'degraded' | 'noMajority' | 'notServing';
  /** Follows the API's address. */
  readonly text: string;
}

/** Returns the Services without endpoints, or undefined if the API does not answer a consistent read. */
export async function probeApi(
  host: CommandHost,
  known: KnownCluster,
  components: readonly Component[],
): Promise<string[] | undefined> {
  if (!components.some(({ kind, role }) => kind === 'apiserver' && role !== '')) return undefined;
  const members = components.filter(({ kind }) => kind === 'etcd-raft');
  // Without a leader, the request would only wait for its deadline.
  if (members.length > 0 && members.every(({ role, state }) => role !== 'leader' && state !== 'unresponsive'))
    return undefined;
  return withApiClient(host.wireContext('kubelab'), known, async (client) => {
    const { items } = await client.for<Service>(serviceKind).list({}, { deadlineMs });
    return emptyServices(client, items, { deadlineMs });
  }).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    return undefined;
  });
}

/** `answers`: an apiserver has just answered a read, which needs a leader with a majority. */
export function healthOf(
  { ready, components }: { readonly ready: boolean; readonly components: readonly Component[] },
  answers: boolean,
): Health {
  const ofKind = (wanted: Component['kind']) => components.filter(({ kind }) => kind === wanted);
  const notServing = (reason: string): Health => ({
    health: 'notServing',
    text: `is not serving: ${reason}`,
  });
  const voters = ofKind('etcd-raft').filter(({ role }) => role !== 'learner');
  const absent = voters.filter(({ role }) => role === '');
  const needed = Math.floor(voters.length / 2) + 1;
  if (!answers && voters.length > 0 && voters.length - absent.length < needed) {
    const commands = Object.entries({ stopped: 'start', paused: 'resume' }).flatMap(([wanted, verb]) => {
      const names = absent.filter(({ state }) => state === wanted).map(({ name }) => name);
      return names.length === 0 ? [] : [`; 'kubelab ${verb} ${names.join(' ')}'`];
    });
    const reason = `etcd has no quorum (it needs ${needed} of ${voters.length} members, and has ${voters.length - absent.length})`;
    return { ...notServing(`${reason}${commands.join('')}`), health: 'noMajority' };
  }
  if (!answers && voters.length > 0 && voters.every(({ role }) => role !== 'leader'))
    return { ...notServing('etcd has not elected a leader'), health: 'noMajority' };
  if (ready)
    return {
      health: 'ready',
      text: answers ? 'is ready' : `is ready, but did not list its Services within ${deadlineMs / 1_000} s`,
    };
  if (!answers) return notServing('no apiserver is responding');
  const [endpoint] = ofKind('endpoint');
  if (endpoint?.role === '')
    return notServing(`${endpoint.name}, which has this address, is ${endpoint.state}`);
  const ill = components.filter((component) => !component.ready).map(({ name }) => name);
  const names = ill.length > namesMax ? `${ill.length} components` : ill.join(', ');
  return {
    health: 'degraded',
    text: `is degraded but serving${names === '' ? '' : `; not ready: ${names}`}`,
  };
}
