import { networkPrefixExpression } from '@kubelab/supervisor/cluster';
import { type FileTopology, topologyOfFile } from '@kubelab/supervisor/containers';
import { traceExportVariables } from '@kubelab/topology';
import { buildComponentServices } from './compose-components.js';
import { profileServices } from './compose-profiles.js';
import { buildToolServices } from './compose-tools.js';
import { type ComposeService, formatServices } from './yaml-text.js';

const fileHeader = `# A kubelab cluster with a container for each component: \`docker compose up --build\`. No container is privileged.
# See docs/tasks/compose.md for the guide and the variables. Use Compose v2 or later: on current Docker engines,
# docker-compose 1.29 can start the cluster, but crashes when it recreates a container.
#
#   kubectl -> endpoint -> apiserver -> etcd-raft      of Kubernetes' components, only the apiservers use the Raft cluster
#                             ^
#            scheduler, controller-manager, node (the kubelet), kube-proxy      watch the API, and write to it
#
# The services follow in this order: etcd-raft, apiserver, scheduler, node, kube-proxy; the other components and
# the nodes' machines; kubelab's tools; the optional profiles. The x- fields hold what they share.
#
# This file is generated from packages/topology. \`./kubelab compose-file\` writes one for another cluster size.
# \`./kubelab add\` and \`remove\` change a running cluster.

# All components share one image, which the set-up service builds.
x-build: &build
  context: .
  args:
    BASE_IMAGE: \${BASE_IMAGE:-node:24-trixie-slim}
    NPM_CONFIG_REGISTRY: \${NPM_CONFIG_REGISTRY:-}
    npm_config_registry: \${npm_config_registry:-}
    # Your shell's proxies, for scripts/with-proxy.mjs. Docker keeps FTP_PROXY out of the image's history. Under
    # their own names, unset variables would hide the proxies of ~/.docker/config.json from docker-compose 1.29.
    FTP_PROXY: >-
      HTTPS_PROXY=\${HTTPS_PROXY:-} https_proxy=\${https_proxy:-} HTTP_PROXY=\${HTTP_PROXY:-} http_proxy=\${http_proxy:-}
      NO_PROXY=\${NO_PROXY:-} no_proxy=\${no_proxy:-}
`;

/** Returns the lines of an anchor's `environment` that pass on variables of the user's shell. */
export const passedVariables = (names: readonly string[]): string =>
  names.map((name) => `    ${name}: \${${name}:-}`).join('\n');

/**
 * YAML anchors for the fields that services share. Anchors do not work across files, so generated override
 * files repeat them.
 */
export const yamlAnchors = `# Each container has only the capabilities in its cap_add. Nodes get more from deploy/compose/rights.yml.
x-confined: &confined
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:\${KUBELAB_NO_NEW_PRIVILEGES:-true}"]

x-component: &component
  <<: *confined
  image: \${KUBELAB_IMAGE:-kubelab/kubelab}
  pull_policy: never
  restart: unless-stopped
  # Components kill and pause themselves on request, which PID 1 of a container cannot do.
  init: true
  stop_grace_period: 10s
  environment: &environment
    # An additional trace collector, such as http://jaeger:4318 with the \`tracing\` profile.
${passedVariables(traceExportVariables)}
    # \`./kubelab logs\` shows the full logs. With \`text\` or \`json\`, the containers print them too.
    KUBELAB_LOG_FORMAT: \${KUBELAB_LOG_FORMAT:-brief}
    # The component writes its status files here for the health check.
    KUBELAB_HEALTH_DIRECTORY: /run/kubelab
    KUBELAB_HEALTH_SECONDS: "86400"
    # Shows which machine-N containers are running (deploy/compose/machine.sh).
    KUBELAB_MACHINES_DIRECTORY: /nodes/alive
  tmpfs: [/run/kubelab]

# Healthy means ready. The first check waits until the component is ready. Later checks watch it for a day each
# (deploy/healthy.sh), because each start costs CPU time, and displaces a kill or a pause from Docker's events.
# A start_period would delay the first check by 5 s on newer engines, and older engines reject start_interval.
x-health: &health
  interval: 500ms
  timeout: 48h
  retries: 2

# After set-up, the servers and \`cli\` start. The other services depend on \`cli\` only to start after the servers.
x-completed: &completed { condition: service_completed_successfully }
x-started: &started { condition: service_started }
`;

/** The prefixes of the services that lead the file, in their order. */
const coreServices = ['etcd-raft-', 'apiserver-', 'scheduler-', 'node-', 'kube-proxy-'];

function coreFirst(services: readonly ComposeService[]): ComposeService[] {
  const core = coreServices.flatMap((prefix) => services.filter(({ name }) => name.startsWith(prefix)));
  return [...new Set([...core, ...services])];
}

/** Returns docker-compose.yml for a cluster of this topology. Its paths are relative to the checkout. */
export function composeFile(topology: FileTopology): string {
  const services = [
    ...coreFirst(buildComponentServices(topologyOfFile(topology))),
    ...buildToolServices(topology),
    ...profileServices,
  ];
  return `${fileHeader}
${yamlAnchors}
services:
${formatServices(services)}networks:
  cluster:
    ipam:
      config: [{ subnet: "${networkPrefixExpression}.0/24" }]

# \`pki\` holds all keys, including the CA key. \`pki-NAME\` holds the keys of one component.
${volumesText(volumeNames(services))}`;
}

export const volumesText = (names: readonly string[]): string =>
  `volumes:\n${names.map((name) => `  ${name}:\n`).join('')}`;

/** The beginning of every text from `composeFile`. */
export const composeFileSignature = fileHeader.slice(0, fileHeader.indexOf(':'));

/** Returns the named volumes that the services mount. Bind mounts are skipped. */
export function volumeNames(services: readonly ComposeService[]): string[] {
  const mounts = services.flatMap(({ fields: { volumes } }): unknown[] =>
    Array.isArray(volumes) ? volumes : [],
  );
  return [...new Set(mounts.flatMap((mount) => /^([a-z][\w-]*):/.exec(String(mount))?.[1] ?? []))];
}
