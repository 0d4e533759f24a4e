import { Client, connectApiserver, createWatchableProcess, EventRecorder } from '@kubelab/client';
import { hostProgram, type ProgramConfig } from '@kubelab/client/program';
import type { RunningComponent } from '@kubelab/component';
import { serveWire } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { runControllers } from './controller.js';
import { nodeIpamController } from './controllers/nodes/node-ipam.js';
import { externalLocalProvisioner } from './controllers/volumes/external-provisioner.js';
import { type ControllerManagerConfig, leaseName } from './start.js';

/**
 * These controllers exist only in kubelab, so they run alongside an external controller-manager while it
 * holds the leader Lease.
 */
const companionControllers = [externalLocalProvisioner, nodeIpamController];

/** Paths of key files, by the name of their kube-controller-manager flag. Empty paths are left out. */
type KeyFiles = Readonly<Record<string, string>>;

/**
 * Runs an external binary, such as the real kube-controller-manager, instead of kubelab's built-in
 * controllers.
 */
export async function startExternalControllerManager(
  world: World,
  config: ControllerManagerConfig,
  { program, keyFiles }: { readonly program: ProgramConfig; readonly keyFiles: KeyFiles },
): Promise<RunningComponent> {
  const { telemetry, links, tls, name, nodeMonitorGraceMs, localVolumeDir } = config;
  const { log, tracer } = telemetry;
  const context = { world, telemetry, links };
  const transport = connectApiserver(context, { addresses: config.apiservers, tls });
  const client = new Client(transport);
  const events = new EventRecorder({ world, log, client, component: leaseName });
  const options = { nodeMonitorGraceMs, localVolumeDir, caPem: tls.caPem };
  // Serves the debug service over the wire protocol, kubelab's internal RPC protocol.
  const server = await serveWire(context, { address: config.listen, tls, services: [config.debug] });
  const externalProcess = await hostProgram({
    world,
    telemetry,
    transport,
    tls,
    name,
    program,
    address: createWatchableProcess(context, { name, address: server.address, tls }).address,
    lease: leaseName,
    kubernetesFlags: buildKubernetesFlags(program, keyFiles),
    lead: (signal) =>
      runControllers(companionControllers, { world, log, tracer, client, events, options }, signal),
  });
  return {
    ...externalProcess,
    address: server.address,
    stop: async () => {
      await externalProcess.stop();
      events.stop();
      await server.close();
      await transport.close();
    },
  };
}

/** kube-controller-manager needs no flag for the root CA: it publishes the CA from its kubeconfig. */
function buildKubernetesFlags({ directory }: ProgramConfig, keyFiles: KeyFiles): Record<string, string> {
  return {
    ...Object.fromEntries(Object.entries(keyFiles).filter(([, path]) => path !== '')),
    'use-service-account-credentials': 'true',
    // The same controllers that kubeadm enables.
    controllers: '*,bootstrap-signer-controller,token-cleaner-controller',
    // By default kube-controller-manager creates this folder in /usr/libexec.
    'flex-volume-plugin-dir': `${directory}/volume-plugins`,
  };
}
