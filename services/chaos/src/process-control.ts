import { dialWire, noBytes, type WireContext, WireError } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';

export type ProcessState = 'running' | 'down' | 'asleep' | 'unknown';

export interface ProcessRequest {
  readonly name: string;
  readonly wholeNode: boolean;
  /** With wholeNode: affects only the kubelet and its pods. */
  readonly sparesProxy?: boolean;
}

/**
 * Kills, stops and pauses processes, and reports their state. All calls are
 * idempotent. They reject with WireError.
 */
export interface ProcessControl {
  state(name: string): Promise<ProcessState>;
  /** Sends SIGKILL. The process is then restarted by the program that had started it. */
  kill(name: string): Promise<void>;
  restart(name: string): Promise<void>;
  /** Stops the process and keeps it down. `killed`: without time to shut down. */
  down(request: ProcessRequest & { readonly killed: boolean }): Promise<void>;
  asleep(request: ProcessRequest): Promise<void>;
  /** Starts a stopped process, or resumes a paused one. */
  running(request: ProcessRequest): Promise<void>;
  /** Restarts the process with an expired certificate. */
  expire(name: string): Promise<void>;
  isExpired(name: string): Promise<boolean>;
  /** Restarts the process with a new certificate. */
  renew(name: string): Promise<void>;
  close(): Promise<void>;
}

const deadlineMs = 15_000;

/** Uses the supervisor of `kubelab up`, which starts and stops all processes. */
export function supervisorControl(
  context: WireContext,
  options: { readonly address: Address; readonly tls: TlsMaterial },
): ProcessControl {
  const client = dialWire(context, { addresses: [options.address], tls: options.tls, to: 'supervisor' });
  const ask = async (method: string, head: object) =>
    (await client.request(method, { head, payload: noBytes }, { deadlineMs })).head;
  let asking: Promise<unknown> | undefined;
  /** The supervisor asks every component for its status, so concurrent calls share one request. */
  const status = () => {
    asking ??= ask('supervisor.status', {}).finally(() => {
      asking = undefined;
    });
    return asking;
  };
  const control = async (action: string, request: ProcessRequest) => {
    await ask('supervisor.control', { action, ...request });
  };
  /** Concurrent calls for one component share a restart. */
  const renewals = new Map<string, Promise<void>>();
  const statusOf = async (name: string) => {
    const answer = await status();
    const components: unknown[] =
      isRecord(answer) && Array.isArray(answer.components) ? answer.components : [];
    const found = components.filter(isRecord).find((component) => component.name === name);
    if (found === undefined) throw new WireError('notFound', `the supervisor has no component ${name}`);
    return found;
  };
  return {
    state: async (name) => {
      const found = await statusOf(name);
      if (found.state === 'stopped') return 'down';
      return found.state === 'paused' ? 'asleep' : 'running';
    },
    kill: (name) => control('kill', { name, wholeNode: false }),
    restart: (name) => control('restart', { name, wholeNode: false }),
    down: ({ killed, ...request }) => control(killed && request.wholeNode ? 'kill' : 'stop', request),
    asleep: (request) => control('pause', request),
    running: async (request) => {
      await control('resume', request);
      await control('start', request);
    },
    expire: (name) => control('expire', { name, wholeNode: false }),
    isExpired: async (name) => typeof (await statusOf(name)).certificateExpired === 'string',
    renew: (name) => {
      const renewal =
        renewals.get(name) ??
        control('renew', { name, wholeNode: false }).finally(() => renewals.delete(name));
      renewals.set(name, renewal);
      return renewal;
    },
    close: () => client.close(),
  };
}
