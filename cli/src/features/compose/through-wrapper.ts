import { type ClusterOptions, components, supervisorAddress } from '@kubelab/supervisor/cluster';
import { containersDownAdvice } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { isRecord, propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { findOnPath } from '../../host/find-on-path.js';

const dockerTimeoutMs = 60_000;
const outputBytesMax = 2 ** 20;

type EnvVariables = Readonly<Record<string, string>>;

/**
 * Delegates a command that needs Docker, such as `kubelab add`, to the ./kubelab wrapper script in the
 * Compose cluster's checkout. Returns its exit code. The Compose variables are read from a running container,
 * because the user's environment might select a different project.
 */
export async function runViaWrapper(
  host: CommandHost,
  cluster: ClusterOptions,
  args: readonly string[],
): Promise<number> {
  const hostEnv = Object.fromEntries(Object.entries(host.env).map(([name, value = '']) => [name, value]));
  const { Config: config, NetworkSettings: network } = await inspectContainer(host, cluster, hostEnv);
  const { Image: image, Labels: labels } = propertiesOf(config);
  const checkout = String(propertiesOf(labels)['com.docker.compose.project.working_dir']);
  const project = String(propertiesOf(labels)['com.docker.compose.project']);
  const address = String(valueAt(network, 'Networks', `${project}_cluster`, 'IPAddress') ?? '');
  const env = {
    ...hostEnv,
    KUBELAB_NEEDS_CONTAINER: '1',
    COMPOSE_PROJECT_NAME: project,
    KUBELAB_IMAGE: String(image),
    KUBELAB_PORT_PREFIX: cluster.published?.prefix ?? '',
    KUBELAB_DATA: cluster.published?.folder ?? '',
    ...(address === '' ? {} : { KUBELAB_NET: address.replace(/\.\d+$/, '') }),
  };
  const wrapperPath = host.platform === 'win32' ? `${checkout}\\kubelab.cmd` : `${checkout}/kubelab`;
  if (!(await host.world.disk.exists(wrapperPath)))
    throw new UsageError(
      `${wrapperPath} is missing; run './kubelab ${args[0]}' in the checkout of this cluster`,
    );
  return host.platform === 'win32'
    ? host.runForeground('cmd.exe', ['/d', '/c', 'call', wrapperPath, ...args], env)
    : host.runForeground('/bin/sh', [wrapperPath, ...args], env);
}

/** Returns Docker's description of a container that publishes one of the cluster's ports. */
async function inspectContainer(host: CommandHost, cluster: ClusterOptions, env: EnvVariables) {
  const command = host.platform === 'win32' ? 'docker' : await findOnPath(host, 'docker');
  if (command === undefined)
    throw new UsageError("this cluster runs in containers, so this needs 'docker' on your PATH");
  const runDocker = async (...args: readonly string[]) => {
    const options = {
      command,
      args,
      env,
      workingDirectory: host.root,
      timeoutMs: dockerTimeoutMs,
      outputBytesMax,
    };
    const { exitCode, stdout, stderr } = await host.world.processes.run(options);
    if (exitCode === 0) return new TextDecoder().decode(stdout).trim();
    throw new UsageError(`'docker ${args[0]}' failed: ${new TextDecoder().decode(stderr).trim()}`);
  };
  const addresses = [supervisorAddress(cluster), ...components(cluster).map(({ listen }) => listen)];
  const [containerId = ''] = (
    await runDocker('ps', '--quiet', ...addresses.map(({ port }) => `--filter=publish=${port}`))
  ).split('\n');
  if (containerId === '') throw new UsageError(containersDownAdvice);
  const [container]: unknown[] = JSON.parse(await runDocker('inspect', containerId));
  return isRecord(container) ? container : {};
}
