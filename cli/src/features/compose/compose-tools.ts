import {
  addressExpression,
  defaultPort,
  networkPrefixExpression,
  portExpression,
  supervisorContainerAddress,
} from '@kubelab/supervisor/cluster';
import {
  type FileTopology,
  fileTopologyVariable,
  identityFiles,
  serializeTopology,
  topologyOfFile,
} from '@kubelab/supervisor/containers';
import { instancesOf, localPort, programPathOf, type Topology } from '@kubelab/topology';
import { fileFormat, fileFormatVariable } from '@kubelab/wire';
import { mountPoint } from '../../host/shared-directory.js';
import { tuningEnvironment } from '../settings/tuning.js';
import {
  hostMountSecurityOptions,
  imageStore,
  imageStoreVariable,
  imagesVolume,
  nodesFolder,
  nodesVolume,
  runtimeExpression,
} from './compose-nodes.js';
import { startsLater } from './start-order.js';
import type { ComposeService } from './yaml-text.js';

/** The host directory to which the kubeconfig is written. Containers mount it at /out. */
export const hostDataExpression = `\${KUBELAB_DATA:-./.kubelab}`;

/**
 * The capabilities that root in a container needs to access the host user's files, and to chown new files to
 * that user.
 */
const userFileCapabilities = ['CHOWN', 'DAC_OVERRIDE', 'FOWNER'];

/**
 * Returns the docker-compose.yml services that run the kubelab CLI instead of a cluster component: set-up,
 * supervisor, kubelab, cli and reload.
 */
export function buildToolServices(fileTopology: FileTopology): ComposeService[] {
  const topology = topologyOfFile(fileTopology);
  const topologyEnv = {
    [fileFormatVariable]: String(fileFormat),
    [fileTopologyVariable]: serializeTopology(fileTopology),
  };
  return [
    buildSetUpService(topology, topologyEnv),
    buildSupervisorService(topology, topologyEnv),
    ...buildCliServices(topologyEnv),
    buildReloadService(topologyEnv),
  ];
}

type EnvVariables = Readonly<Record<string, string>>;

function buildSetUpService(topology: Topology, topologyEnv: EnvVariables): ComposeService {
  return {
    name: 'set-up',
    comment: [
      'Issues missing or invalid certificates, writes ./.kubelab/kubeconfig, and exits.',
      'Docker creates ./.kubelab as root, so this container transfers it to the owner of the checkout.',
    ],
    fields: {
      '<<': '*component',
      build: '*build',
      restart: 'no',
      cap_add: userFileCapabilities,
      security_opt: hostMountSecurityOptions,
      environment: { '<<': '*environment', ...tuningEnvironment, ...topologyEnv },
      command: [
        programPathOf('kubelab'),
        '--data=/state',
        'set-up-containers',
        `--net=${networkPrefixExpression}`,
        `--address=${addressExpression}`,
        `--port=${portExpression(defaultPort, 'KUBELAB_PORT')}`,
        `--port-prefix=\${KUBELAB_PORT_PREFIX:-}`,
        ...configurablePortFlags(topology),
        '--kubeconfig=/out/kubeconfig',
        `--folder=${hostDataExpression}`,
        '--identities=/identities',
        '--owner-of=/owner',
        `--runtime=${runtimeExpression}`,
        `--nodes-folder=${nodesFolder}`,
        `--proxy-mode=\${KUBELAB_PROXY_MODE:-userspace}`,
      ],
      volumes: [
        'state:/state',
        'pki:/state/pki',
        nodesVolume,
        `${hostDataExpression}:/out`,
        './docker-compose.yml:/owner:ro',
        ...[...identityFiles(topology).keys()].map(identityVolume),
      ],
      network_mode: 'none',
    },
  };
}

/** Returns a --published flag for each port that users can override with an environment variable. */
function configurablePortFlags(topology: Topology): string[] {
  return instancesOf(topology).flatMap((instance) =>
    Object.entries(instance.description.ports).flatMap(([name, { envVariable }]) => {
      const port = localPort(instance, name, defaultPort);
      return envVariable === undefined ? [] : [`--published=${port}=${portExpression(port, envVariable)}`];
    }),
  );
}

/** Returns the mount of the volume that holds a component's certificate and key. */
export const identityVolume = (name: string): string => `pki-${name}:/identities/${name}`;

function buildSupervisorService(topology: Topology, topologyEnv: EnvVariables): ComposeService {
  const { host: name, port } = supervisorContainerAddress;
  return {
    name,
    comment: [
      'Handles commands such as `./kubelab kill`, `pause` and `add`, and prints the sign-in link.',
      'It renews the certificates, also in ./.kubelab/kubeconfig.',
      'It becomes healthy when the whole cluster is ready. The cluster also works without it.',
    ],
    fields: {
      '<<': '*component',
      cap_add: userFileCapabilities,
      security_opt: hostMountSecurityOptions,
      command: [
        programPathOf('kubelab'),
        '--data=/state',
        'supervise-containers',
        `--net=${networkPrefixExpression}`,
        '--identities=/identities',
      ],
      healthcheck: { '<<': '*health', test: ['CMD', 'deploy/healthy.sh', name] },
      volumes: [
        'state:/state',
        'pki:/state/pki',
        `${nodesVolume}:ro`,
        `${hostDataExpression}:/out`,
        ...[...instancesOf(topology).map((instance) => instance.name), 'prometheus', 'admin'].map(
          identityVolume,
        ),
      ],
      // The supervisor reads cluster.json only at its start, so a new topology must make Compose recreate it.
      environment: { '<<': '*environment', ...topologyEnv },
      hostname: name,
      networks: ['cluster'],
      ports: [`127.0.0.1:${portExpression(port)}:${port}`],
      depends_on: startsLater,
    },
  };
}

function buildReloadService(topologyEnv: EnvVariables): ComposeService {
  return {
    name: 'reload',
    comment: [
      '`docker compose run --rm reload` rebuilds and restarts the components whose sources you have changed.',
    ],
    fields: {
      '<<': '*confined',
      build: { '<<': '*build', target: 'dependencies' },
      profiles: ['tools'],
      init: true,
      cap_add: userFileCapabilities,
      security_opt: hostMountSecurityOptions,
      // Concurrent runs take turns.
      entrypoint: ['flock', nodesFolder, 'node', `${mountPoint}/scripts/build/reload/main.mjs`],
      environment: { KUBELAB_COMMAND: './kubelab', ...topologyEnv },
      volumes: [
        'state:/state:ro',
        'pki-admin:/state/pki:ro',
        nodesVolume,

        `.:${mountPoint}`,
      ],
      networks: ['cluster'],
    },
  };
}

function buildCliServices(topologyEnv: EnvVariables): ComposeService[] {
  const hostFileAccess = { cap_add: userFileCapabilities, security_opt: hostMountSecurityOptions };
  const environment = {
    KUBELAB_PORT_PREFIX: `\${KUBELAB_PORT_PREFIX:-}`,
    [imageStoreVariable]: imageStore,
    KUBELAB_MACHINES_DIRECTORY: `${nodesFolder}/alive`,
    ...topologyEnv,
  };
  const volumes = [
    'state:/state:ro',
    'pki-admin:/state/pki:ro',
    `${nodesVolume}:ro`,
    imagesVolume,
    `${hostDataExpression}:/out`,
  ];
  return [
    {
      name: 'kubelab',
      comment: ['The kubelab CLI. The `./kubelab` script starts a container of this service for a command.'],
      fields: {
        '<<': '*component',
        build: '*build',
        profiles: ['tools'],
        restart: 'no',
        ...hostFileAccess,
        entrypoint: ['node', `/kubelab/${programPathOf('kubelab')}`, '--data', '/state'],
        command: ['status'],
        environment: { KUBELAB_COMMAND: 'docker compose run --rm kubelab', ...environment },
        volumes,
        networks: ['cluster'],
      },
    },
    {
      name: 'cli',
      comment: [
        'An idle container in which `./kubelab` runs everyday commands, which is faster than starting a container.',
        'The commands also work without it.',
      ],
      fields: {
        '<<': '*component',
        ...hostFileAccess,
        entrypoint: ['sleep', 'infinity'],
        environment,
        volumes: [...volumes, `.:${mountPoint}`],
        networks: ['cluster'],
        depends_on: { 'set-up': '*completed' },
      },
    },
  ];
}
