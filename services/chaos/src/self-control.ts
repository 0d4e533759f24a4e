import { holdPortOffset } from '@kubelab/component';
import { dialWire, noBytes, type WireContext, WireError } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { ComponentCalls } from './component-calls.js';
import type { ProcessControl, ProcessState } from './process-control.js';

/** The timeout is long: to pause itself, a component first has to start a helper process. */
const actionDeadlineMs = 12_000;
/**
 * A held component (stopped, paused or expired) responds at once, but each call opens a new connection, which
 * takes a while on a busy machine.
 */
const holdDeadlineMs = 3_000;

/**
 * Calls a held component, whose own wire port is at `address`. Returns undefined if nothing listens on its
 * second port.
 */
export async function callHeld(
  context: WireContext,
  { name, address, tls }: { readonly name: string; readonly address: Address; readonly tls: TlsMaterial },
  method: string,
  head: object,
): Promise<unknown> {
  const onRefusal = new AbortController();
  const client = dialWire(context, {
    addresses: [{ host: address.host, port: address.port + holdPortOffset }],
    tls,
    to: name,
    refused: () => onRefusal.abort(),
  });
  try {
    const options = { deadlineMs: holdDeadlineMs, signal: onRefusal.signal };
    return (await client.request(method, { head, payload: noBytes }, options)).head;
  } catch (error) {
    if (error instanceof WireError && ['canceled', 'unavailable', 'deadlineExceeded'].includes(error.code))
      return undefined;
    throw error;
  } finally {
    await client.close();
  }
}

/**
 * Asks components to kill, stop or pause themselves (packages/component, self-control.adapter.ts), for
 * clusters whose processes are started by docker only. A held component listens on a second port, for the
 * request to continue.
 */
export function selfControl(context: WireContext, tls: TlsMaterial, calls: ComponentCalls): ProcessControl {
  const askHeld = async (name: string, method: string, head: object): Promise<unknown> => {
    const address = calls.address(name);
    if (address === undefined) throw new WireError('notFound', `there is no component ${name}`);
    return callHeld(context, { name, address, tls }, method, head);
  };
  const heldState = async (name: string): Promise<unknown> => {
    const answer = await askHeld(name, 'debug.status', {});
    return isRecord(answer) ? answer.held : undefined;
  };
  const state = async (name: string): Promise<ProcessState> => {
    const held = await heldState(name);
    if (held === 'down' || held === 'asleep') return held;
    if (held === 'expired') return 'running';
    try {
      await calls.state(name);
      return 'running';
    } catch (error) {
      if (error instanceof WireError) return 'unknown';
      throw error;
    }
  };
  const requestAction = async (name: string, action: string, wholeNode = false) => {
    await calls.call(name, 'debug.process', { action, wholeNode }, actionDeadlineMs);
  };
  return {
    state,
    kill: (name) => requestAction(name, 'kill'),
    restart: (name) => requestAction(name, 'restart'),
    down: ({ name, wholeNode }) => requestAction(name, 'stop', wholeNode),
    asleep: ({ name, wholeNode }) => requestAction(name, 'pause', wholeNode),
    running: async ({ name }) => {
      const now = await state(name);
      if (now === 'down') await askHeld(name, 'debug.process', { action: 'start' });
      if (now === 'asleep') await askHeld(name, 'debug.process', { action: 'resume' });
    },
    expire: (name) => requestAction(name, 'expire'),
    isExpired: async (name) => (await heldState(name)) === 'expired',
    renew: async (name) => void (await askHeld(name, 'debug.process', { action: 'renew' })),
    close: async () => undefined,
  };
}
