import { chaosMethods, servicesOnlyWarning } from '@kubelab/chaos';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { withFaults } from '../src/run/injection.js';
import type { Session } from '../src/session.js';

function holdFault(shortfall: string | undefined) {
  const responses: Record<string, object> = {
    [chaosMethods.inject]: { id: 'f1' },
    [chaosMethods.list]: { faults: [{ id: 'f1', text: 'isolate node-1', shortfall }] },
    [chaosMethods.heal]: { notHealed: [] },
  };
  const engine = { request: async (method: string) => ({ head: responses[method] }) };
  const session = { engine, world: createRealWorld({ host: 'test' }), test: { timeoutMs: 1_000 } };
  return withFaults(session as unknown as Session, [{}], async () => undefined);
}

t.test('a row cannot pass with a fault that was only partly applied', async (t) => {
  await t.rejects(holdFault('its pods are still connected'), /isolate node-1: its pods are still connected/);
  for (const shortfall of [undefined, servicesOnlyWarning]) t.equal((await holdFault(shortfall)).length, 1);
});
