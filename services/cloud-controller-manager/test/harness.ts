import { type Service, serviceKind } from '@kubelab/api';
import { SimulatedCluster, simulateApiserver } from '@kubelab/apiserver/testing';
import { Client, EventRecorder, runControllers } from '@kubelab/client';
import { ClientFaults } from '@kubelab/client/testing';
import type { CloudController } from '../src/controller.js';
import type { CloudProvider } from '../src/provider.js';
import { selectControllers } from '../src/start.js';

export const controllerUser = { name: 'system:cloud-controller-manager', groups: ['system:authenticated'] };

/** The real apiserver and the cloud controllers with their real permissions, in virtual time. */
export class CloudCluster extends SimulatedCluster {
  readonly faults = new ClientFaults();
  #stopController = new AbortController();
  #controllersStopped: Promise<void> = Promise.resolve();

  /**
   * Starts a cluster that is stopped at the end of the test. The controllers start with `startControllers`.
   */
  static async start(t: { teardown(cleanUp: () => Promise<void>): unknown }): Promise<CloudCluster> {
    const apiserverSimulation = await simulateApiserver();
    const cluster = new CloudCluster(apiserverSimulation);
    t.teardown(async () => {
      await cluster.stopControllers();
      await cluster.runUntilDone(() => apiserverSimulation.apiserver.stop());
    });
    await cluster.waitUntil('the apiserver is ready', () => apiserverSimulation.apiserver.ready());
    return cluster;
  }

  /** Starts the controllers for the provider's features, and any additional controllers. */
  startControllers(cloud: CloudProvider, extraControllers: readonly CloudController[] = []): void {
    const { world } = this;
    const log = this.errorRecordingLogger('cloud-controller-manager');
    const client = new Client(this.faults.wrap(this.transportOf(controllerUser)));
    const events = new EventRecorder({ world, log, client, component: 'cloud-controller-manager' });
    this.#stopController = new AbortController();
    this.#controllersStopped = runControllers(
      [...selectControllers(cloud), ...extraControllers],
      { world, log, client, events, cloud },
      this.#stopController.signal,
    );
  }

  /** Stops the controllers, as if their process had been killed. */
  async stopControllers(): Promise<void> {
    this.#stopController.abort();
    await this.runUntilDone(() => this.#controllersStopped);
  }

  /** Creates a Service of type LoadBalancer with port 80. */
  createLoadBalancer(name: string, spec: Service['spec'] = {}): Promise<Service> {
    return this.create<Service>(serviceKind, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: 'default' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
    });
  }

  async addressOf(name: string): Promise<string | undefined> {
    const service = await this.find<Service>(serviceKind, name);
    return service?.status?.loadBalancer?.ingress?.[0]?.ip;
  }

  /** Waits until the Service has an address, and returns it. */
  async waitForAddress(name: string): Promise<string | undefined> {
    await this.waitUntil(`${name} has an address`, async () => (await this.addressOf(name)) !== undefined);
    return this.addressOf(name);
  }
}
