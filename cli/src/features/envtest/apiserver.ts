import { readAuditFlags, serveHttps } from '@kubelab/apiserver';
import type { World } from '@kubelab/world';
import type { StartOptions } from 'kubelab';
import { readVersion } from '../settings/version-choice.js';
import { type ApiserverSettings, readApiserverFlags } from './apiserver-flags.js';
import { apiserverFlags, type Environment, type Server, type Warn } from './contract.js';
import { GoFlags } from './go-flags.js';
import { type ApiserverDependencies, startStandaloneApiserver } from './standalone-apiserver.js';
import { openEnvtestStore } from './store.adapter.js';
import { readEnvtestVariables } from './variables.js';

/** This timeout is long, so that envtest's own start timeout, which users can raise, expires first. */
const readyTimeoutMs = 600_000;

interface Invocation {
  readonly args: readonly string[];
  readonly env: Environment;
  readonly warn: Warn;
  readonly writeLog: (line: string) => void;
  /** Writes to standard output. Default: `writeLog`. */
  readonly print?: (line: string) => void;
}

/**
 * Starts kubelab's apiserver as a replacement for kube-apiserver in envtest. Also starts any controllers,
 * scheduler or simulated nodes that the KUBELAB_ENVTEST_* variables enable.
 */
export async function startKubeApiserver(
  world: World,
  { args, env, warn, writeLog, print }: Invocation,
): Promise<Server> {
  const flags = new GoFlags(apiserverFlags, args, warn);
  const version = flags.getString('kubernetes-version') || undefined;
  const kubernetesVersion = readVersion('--kubernetes-version', version);
  const components = await readEnvtestVariables(env);
  const settings = await readApiserverFlags(world, flags, warn);
  const audit = await readAuditFlags(
    world,
    {
      policyFile: flags.getString('audit-policy-file'),
      logPath: flags.getString('audit-log-path'),
      maxSizeMiB: flags.getInteger('audit-log-maxsize', 0),
      maxBackups: flags.getInteger('audit-log-maxbackup', 0),
      maxAgeDays: flags.getInteger('audit-log-maxage', 0),
    },
    print ?? writeLog,
  );
  const dependencies: ApiserverDependencies = {
    settings: { ...settings, config: { ...settings.config, audit } },
    writeLog,
    serveSecure: (options) => serveWhenReady(startup, settings)(options),
    openStore: (componentWorld, config) => openEnvtestStore(componentWorld, config, flags),
  };
  const startup: Promise<Server> = Object.values(components).some(Boolean)
    ? startWithComponents({ ...components, kubernetesVersion: version }, dependencies)
    : startStandaloneApiserver({ ...world, kubernetesVersion }, dependencies);
  return startup;
}

async function startWithComponents(
  components: StartOptions,
  dependencies: ApiserverDependencies,
): Promise<Server> {
  const { startClusterWithOverrides } = await import('kubelab/adapted-cluster');
  const { config, logLevel, certificate, clientCaPem } = dependencies.settings;
  // `extraObjects` selects which of kubelab's own objects the apiserver creates. The other components need
  // their RBAC roles.
  return startClusterWithOverrides(
    { ...components, logLevel, readyTimeoutMs, port: config.secureListen.port },
    {
      tokenKeys: config.tokens.keys,
      // envtest does not pass the CA of this certificate, so clients have to trust the certificate itself.
      servingCertPem: certificate.certPem,
      openStore: dependencies.openStore,
      configure: (defaults) => ({
        ...defaults,
        ...config,
        // Also trusts the cluster's own CA, because it signs approved certificate requests.
        secureTls: { ...defaults.tls, ...certificate, caPem: `${clientCaPem}\n${defaults.tls.caPem}` },
        extraObjects:
          components.controllers || components.scheduler || components.simulatedNodes ? 'roles' : 'none',
        serveSecure: dependencies.serveSecure,
      }),
    },
  );
}

/**
 * Delays all requests until every component is ready, because envtest starts the tests as soon as `/healthz`
 * responds.
 */
function serveWhenReady(startup: Promise<unknown>, settings: ApiserverSettings): typeof serveHttps {
  return (options) =>
    serveHttps({
      ...options,
      authenticate: async (credentials) => {
        await startup;
        const user = await options.authenticate(credentials);
        return user?.name === 'system:anonymous' && !settings.allowsAnonymous ? undefined : user;
      },
    });
}
