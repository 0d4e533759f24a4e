// Simulated clients that measure API and Service outages, as a reference for checking the history service's
// incident reports.

import { ApiError, type EndpointSlice, endpointSliceKind } from '@kubelab/api';
import { Client, connectApiserver, Informer } from '@kubelab/client';
import type { RunningComponent } from '@kubelab/component';
import { silentTelemetry } from '@kubelab/telemetry';
import { ConnectionCounter } from '@kubelab/telemetry/connections';
import { createLinks, serveWire } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { ComponentDependencies } from '../component-dependencies.js';
import { apiservers, tlsOf, wireAddressOf } from '../kubernetes/control-plane.js';

const writeIntervalMs = 300;
const fullRateDurationAfterErrorMs = 1_000;
/** While no outage is expected, writes are this many times less frequent. */
const idleSlowdownFactor = 7;
const unsampledTraceparent = `00-${'1'.repeat(32)}-${'1'.repeat(16)}-00`;
const connectIntervalMs = 100;
const tls = tlsOf('kubernetes-admin', ['system:masters']);
export const podPort = 8_080;

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Measures write outages by continuously creating ConfigMaps, round-robin across the apiservers, without
 * waiting for earlier responses.
 */
export class SteadyWriter {
  /**
   * The periods in which writes were pending. Each runs from the first write sent after a success to the next
   * success.
   */
  readonly pendingPeriods: Period[] = [];
  /** After this time the write rate drops, unless a write is pending. Writes are expensive to simulate. */
  fullRateUntilMs = 0;
  #pendingSinceMs: number | undefined;

  constructor(world: World) {
    const { clock, timers } = world;
    const context = { world, telemetry: silentTelemetry(world, 'client', world.host), links: createLinks() };
    let tickCount = 0;
    const writers = apiservers.map((address) => {
      const connect = () => connectApiserver(context, { addresses: [address], tls });
      let idleConnection: ReturnType<typeof connect> | undefined;
      // Like an HTTP client, reuse the idle connection if there is one, and otherwise open a new connection.
      return async () => {
        const transport = idleConnection ?? connect();
        idleConnection = undefined;
        this.#pendingSinceMs ??= clock.nowMs();
        const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `write-${tickCount}` } };
        const request = {
          path: '/api/v1/namespaces/default/configmaps',
          body: Buffer.from(JSON.stringify(configMap)),
        };
        try {
          await transport.request({
            method: 'POST',
            ...request,
            deadlineMs: 1_000,
            trace: unsampledTraceparent,
          });
          if (this.#pendingSinceMs !== undefined)
            this.pendingPeriods.push({ fromMs: this.#pendingSinceMs, toMs: clock.nowMs() });
          this.#pendingSinceMs = undefined;
          idleConnection ??= transport;
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          // Another failure often follows soon, and the slow write rate would miss it.
          this.fullRateUntilMs = Math.max(this.fullRateUntilMs, clock.nowMs() + fullRateDurationAfterErrorMs);
        }
        if (idleConnection !== transport) await transport.close();
      };
    });
    timers.setInterval(() => {
      tickCount += 1;
      const isDue =
        clock.nowMs() < this.fullRateUntilMs ||
        this.#pendingSinceMs !== undefined ||
        tickCount % idleSlowdownFactor === 0;
      if (isDue) void writers[tickCount % writers.length]?.();
    }, writeIntervalMs / writers.length);
  }
}

/**
 * Connects to each Service through a model of kube-proxy, which uses the real ConnectionCounter. Simulated
 * pods have no network, so a connection goes to the ready endpoints in turn, and succeeds if the endpoint has
 * the right port and its container runs.
 */
export class ServiceCaller {
  readonly failures: { readonly service: string; readonly timeMs: number }[] = [];
  services: readonly string[] = [];
  isPodRunning: (podUid: string | undefined) => boolean = () => false;

  async startProxy(
    world: World,
    { name, telemetry, links, debug }: ComponentDependencies,
  ): Promise<RunningComponent> {
    const context = { world, telemetry, links };
    const server = await serveWire(context, { address: wireAddressOf(name), tls, services: [debug] });
    const client = new Client(connectApiserver(context, { addresses: apiservers, tls }));
    const slices = new Informer<EndpointSlice>(client, endpointSliceKind, { world, log: telemetry.log });
    slices.start();
    const counter = new ConnectionCounter(world.timers, telemetry.journal);
    /** For each ready endpoint, whether it accepts connections. */
    const listEndpoints = ({ ports, endpoints }: EndpointSlice): boolean[] =>
      (endpoints ?? [])
        .filter(({ conditions }) => conditions?.ready === true)
        .map(({ targetRef }) => ports?.[0]?.port === podPort && this.isPodRunning(targetRef?.uid));
    let round = 0;
    world.timers.setInterval(() => {
      round += 1;
      for (const service of this.services) {
        const serviceSlices = slices
          .list()
          .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service);
        const endpoints = serviceSlices.flatMap(listEndpoints);
        const [isServed, timeMs] = [endpoints[round % endpoints.length] === true, world.clock.nowMs()];
        counter.add(`default/${service}`, isServed ? 'succeeded' : 'failed', timeMs);
        if (!isServed) this.failures.push({ service, timeMs });
      }
    }, connectIntervalMs);
    return { address: server.address, role: () => 'serving', ready: () => true, stop: () => server.close() };
  }
}
