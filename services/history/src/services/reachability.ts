import { waitForAbort } from '@kubelab/world';
import type { Reachability } from '../diagnosis/contract.js';
import type { RecorderContext } from '../recorder.js';

/**
 * Tracks whether each component is up, down or unresponsive, based on the history service's connection to it.
 * The returned promise resolves when the service stops.
 */
export function followReachability({ sources, isProxyInKernel }: RecorderContext): {
  current(): Reachability;
  readonly ended: Promise<void>;
} {
  const states = new Map<string, Reachability['components'][number]['state']>();
  const ended = sources.each(async ({ name, follow, over }) => {
    const stop = follow((event) => {
      if (event === 'opened') states.set(name, 'up');
      else states.set(name, event === 'refused' || event === 'leaving' ? 'down' : 'unresponsive');
    });
    await waitForAbort(over);
    stop();
    states.delete(name);
  });
  const current = () => ({
    components: sources.list().map(({ name, client }) => ({
      name,
      state: client.connected ? 'up' : (states.get(name) ?? 'unresponsive'),
    })),
    isProxyInKernel,
  });
  return { current, ended };
}
