import { supervisorMethods } from '@kubelab/component/supervisor-methods';
import { dialWire, queryComponent, type WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';

/** The supervisor asks every component before it responds. */
const timeoutMs = 10_000;

/**
 * The restart counts of `kubelab status`. Only the supervisor has them, because a process can exit before it
 * responds to anybody.
 */
export interface RestartCounts {
  /** Undefined until the supervisor has reported on the component. */
  of(name: string): number | undefined;
  /** Asks the supervisor again. Calls that arrive during a request share the next one. */
  refresh(): void;
  close(): Promise<void>;
}

export function followRestartCounts(context: WireContext, tls: TlsMaterial, address: Address): RestartCounts {
  const name = 'supervisor';
  let counts = new Map<string, number>();
  let isOutdated = false;
  let isReading = false;
  const read = async () => {
    isReading = true;
    while (isOutdated) {
      isOutdated = false;
      const result = await queryComponent(
        context.world,
        { name, client },
        (supervisor, options) => supervisor.call(supervisorMethods.status, null, options),
        { timeoutMs },
      );
      // Without a response, the last counts stay. The next connection refreshes them.
      if ('value' in result)
        counts = new Map(result.value.components.map(({ name, restarts }) => [name, restarts]));
    }
    isReading = false;
  };
  const refresh = () => {
    isOutdated = true;
    if (!isReading) void read();
  };
  const client = dialWire(context, { addresses: [address], tls, to: name, onOpen: refresh });
  return { of: (component) => counts.get(component), refresh, close: () => client.close() };
}
