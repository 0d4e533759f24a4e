import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runComponent } from '@kubelab/component';
import { ComposeProbe } from '@kubelab/component/container-probe';
import { startDashboard } from './start.js';

const staticFilesDir = join(dirname(fileURLToPath(import.meta.url)), '../site');
const probe = ComposeProbe.open(process.env);

void runComponent({
  component: 'dashboard',
  about: 'Serves the dashboard, which shows the components and their messages, and controls the cluster.',
  example:
    '--secure-listen 127.0.0.1:6498 --apiserver 127.0.0.1:6444 --components etcd-raft-0=127.0.0.1:6464',
  flags: {
    'secure-listen': { kind: 'address', description: 'address of the dashboard over HTTPS' },
    'plain-listen': {
      kind: 'string',
      description: 'address of the dashboard over HTTP, only for browsers on this machine: HOST:PORT',
      default: '',
    },
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' HTTPS addresses" },
    components: {
      kind: 'members',
      isReloadable: true,
      description: 'components to show, and the supervisor that counts their restarts: NAME=HOST:PORT,...',
    },
    'data-dir': {
      kind: 'string',
      description: 'directory for the sign-outs, so that signed-out sessions stay invalid after a restart',
      default: '',
    },
  },
  start: (world, config, flags) =>
    startDashboard(world, {
      ...config,
      staticFilesDir,
      dataDirectory: flags['data-dir'] === '' ? undefined : flags['data-dir'],
      secureListen: flags['secure-listen'],
      plainListen: flags['plain-listen'],
      apiservers: flags.apiserver,
      components: flags.components,
      isContainerRunning: (name) => probe?.isRunning(name),
    }),
});
