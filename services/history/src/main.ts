// The entry point of the history service. The lists of components and apiservers can change while the service
// runs.

import { readFileSync } from 'node:fs';
import { FlagError, runComponent } from '@kubelab/component';
import { ComposeProbe } from '@kubelab/component/container-probe';
import { historyHours, historyMiB, type Limit } from '@kubelab/history/limits';
import { startHistory } from './start.js';

void runComponent({
  component: 'history',
  about: 'Stores the incidents, logs, object changes, traces and resource usage of a cluster.',
  example: '--components etcd-raft-0=127.0.0.1:6464 --apiserver 127.0.0.1:6454 --data-dir data',
  flags: {
    components: {
      kind: 'members',
      isReloadable: true,
      description: 'all other components: NAME=HOST:PORT,...',
    },
    apiserver: {
      kind: 'addresses',
      isReloadable: true,
      description: 'internal RPC addresses of the apiservers, used to check permissions',
    },
    'data-dir': { kind: 'path', description: 'directory where the history is stored' },
    compose: { kind: 'boolean', description: 'the cluster runs in docker compose' },
    'proxy-mode': { kind: 'string', description: 'the mode that kube-proxy runs in', default: 'userspace' },
    'max-size': {
      kind: 'int',
      description: 'maximum size of the data directory in MiB',
      default: `${historyMiB.defaultValue}`,
    },
    'max-age': {
      kind: 'int',
      description: 'hours after which records are removed',
      default: `${historyHours.defaultValue}`,
    },
  },
  start: (world, config, flags) => {
    requireWithin('max-size', flags['max-size'], historyMiB);
    requireWithin('max-age', flags['max-age'], historyHours);
    return startHistory(world, {
      ...config,
      components: flags.components,
      apiservers: flags.apiserver,
      dataDirectory: flags['data-dir'],
      limits: { bytesMax: flags['max-size'] * 2 ** 20, ageMaxMs: flags['max-age'] * 3_600_000 },
      compose: flags.compose
        ? { container: containerId(), probe: ComposeProbe.open(process.env) }
        : undefined,
      isProxyInKernel: flags['proxy-mode'] === 'nftables',
      otel: Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith('OTEL_'))),
    });
  },
});

/** Docker mounts /etc/hostname from a folder that is named after the container. */
function containerId(): string | undefined {
  return /\/([0-9a-f]{64})\/hostname /.exec(readFileSync('/proc/self/mountinfo', 'utf8'))?.[1];
}

function requireWithin(flag: string, value: number, { min, max }: Limit): void {
  if (value < min || value > max)
    throw new FlagError(`--${flag} must be from ${min} to ${max}, not ${value}`);
}
