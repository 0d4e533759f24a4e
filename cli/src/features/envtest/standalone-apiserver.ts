import { type ApiserverConfig, serveApiserver } from '@kubelab/apiserver';
import type { Store } from '@kubelab/store';
import { createTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createInProcessNetwork, identityOf, type World } from '@kubelab/world';
import type { ApiserverSettings } from './apiserver-flags.js';
import type { Server } from './contract.js';

const instanceName = 'apiserver-0';
const readyPollMs = 2;

export interface ApiserverDependencies {
  readonly settings: ApiserverSettings;
  readonly serveSecure: NonNullable<ApiserverConfig['serveSecure']>;
  readonly openStore: (world: World, config: ApiserverConfig) => Promise<Store>;
  readonly writeLog: (line: string) => void;
}

/**
 * Starts only an apiserver, for envtest suites that need no controllers or nodes. This is faster than
 * starting an embedded cluster, because it issues no certificates and does not load the code of other
 * components.
 */
export async function startStandaloneApiserver(
  realWorld: World,
  dependencies: ApiserverDependencies,
): Promise<Server> {
  const { settings, serveSecure, openStore, writeLog } = dependencies;
  const { certificate, clientCaPem, logLevel } = settings;
  const world = { ...realWorld, network: createInProcessNetwork(realWorld.timers) };
  // The certificate serves as its own CA, because without any CA Node.js would trust its built-in public CAs.
  const tls = { ...certificate, caPem: certificate.certPem, identity: identityOf(certificate.certPem) };
  // `secureTls` is for the HTTPS API. `tls` and `listen` are for kubelab's internal protocol, which stays
  // inside this process here.
  const config: ApiserverConfig = {
    ...settings.config,
    name: instanceName,
    tls,
    secureTls: { ...tls, caPem: clientCaPem || tls.caPem },
    serveSecure,
    extraObjects: 'none',
    listen: { host: instanceName, port: 0 },
    links: createLinks(),
    debug: {},
    telemetry: createTelemetry({
      component: 'apiserver',
      instance: instanceName,
      world,
      level: logLevel,
      destination: { write: writeLog },
    }),
  };
  const apiserver = await serveApiserver(world, config, await openStore(world, config));
  while (!apiserver.ready()) await world.timers.sleep(readyPollMs);
  return apiserver;
}
