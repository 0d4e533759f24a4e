import { dialWire, type WireClient, type WireContext } from '@kubelab/wire';
import type { TlsMaterial } from '@kubelab/world';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { certificateExpired } from '../cluster/cluster-pki.js';
import type { ComponentSpec } from '../cluster/topology.js';
import { ask, statusFrom } from '../control/component-status.js';
import type { ComponentStatus } from '../control/contract.js';
import type { ManagedProcess } from './managed-process.js';

/** Asks components for their status over their debug service. */
export interface Prober {
  componentStatus(managed: ManagedProcess): Promise<ComponentStatus>;
  /** Closes the connection to a component that was removed. */
  forget(name: string): void;
  close(): void;
}

export function createProber(
  context: WireContext,
  { tls, cluster }: { readonly tls: TlsMaterial; readonly cluster: ClusterOptions },
): Prober {
  const clients = new Map<string, WireClient>();
  const clientFor = (spec: ComponentSpec): WireClient => {
    const known = clients.get(spec.name);
    if (known !== undefined) return known;
    const client = dialWire(context, { addresses: [spec.listen], tls, to: spec.name });
    clients.set(spec.name, client);
    return client;
  };
  return {
    componentStatus: async (managed) => {
      const answer =
        managed.state === 'running' ? await ask(clientFor(managed.spec), 'debug.status') : undefined;
      // An expired certificate would explain why the component does not answer.
      const expired =
        answer === undefined ? await certificateExpired(context.world, cluster, managed.spec.name) : null;
      return { ...describe(managed, answer), certificateExpired: expired };
    },
    forget: (name) => {
      void clients.get(name)?.close();
      clients.delete(name);
    },
    close: () => {
      for (const client of clients.values()) void client.close();
    },
  };
}

/** The status of a component as it reported it when it became ready. */
export function reportedStatus(managed: ManagedProcess): ComponentStatus {
  return describe(managed, { role: managed.readyRole, ready: managed.readyRole !== undefined });
}

function describe(managed: ManagedProcess, answer: unknown): ComponentStatus {
  const own = statusFrom(managed.spec, answer);
  return {
    ...own,
    pid: managed.pid ?? null,
    state: managed.state === 'running' ? own.state : managed.state,
    restarts: managed.restarts,
    lastError: managed.lastError ?? null,
  };
}
