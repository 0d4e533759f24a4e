import { FlagError, runComponent } from '@kubelab/component';
import type { Address, World } from '@kubelab/world';
import { periodMs } from '@kubelab/world/duration';
import { startGuardedMember } from './backup/guarded-start.js';
import type { Backend } from './mvcc/backend.js';
import { initialClusterTokenDefault } from './server/bootstrap/new-cluster.js';
import { serverDefaults } from './server/bootstrap/open-state.js';
import { readAutoCompaction } from './server/requests/auto-compaction.js';

void runComponent({
  component: 'etcd-raft',
  about:
    'A member of the replicated key-value store that keeps the cluster state. To begin with a saved snapshot, of kubelab ' +
    'or of etcd, make its --data-dir first: dist/etcd-raft-restore.mjs, see its --help.',
  flags: {
    'data-dir': { kind: 'path', description: 'folder for the log, snapshots and state' },
    'initial-cluster': { kind: 'members', description: 'all members: NAME=HOST:PORT,...' },
    'initial-cluster-state': {
      kind: 'string',
      description: 'new, or existing if this member joins a running cluster',
      default: 'new',
    },
    'initial-cluster-token': {
      kind: 'string',
      description: 'distinguishes clusters that have the same members',
      default: initialClusterTokenDefault,
    },
    'wait-for-members': {
      kind: 'boolean',
      description:
        'without data, found a new cluster only after all other members have answered that they have none',
    },
    'remote-restore': {
      kind: 'boolean',
      description:
        "let 'kubelab restore' replace the data over --listen, and stay reachable if it is lost or damaged",
    },
    'listen-client': {
      kind: 'addresses',
      description: 'address for clients of etcd (gRPC): HOST:PORT',
      default: '',
    },
    'advertise-client': {
      kind: 'addresses',
      description: 'address under which clients reach --listen-client, if different: HOST:PORT',
      default: '',
    },
    backend: { kind: 'string', description: 'storage of the state: memory or lmdb', default: 'memory' },
    'election-timeout': {
      kind: 'int',
      description: 'shortest time in ms without a leader before an election',
      default: '1000',
    },
    'elect-on-disconnect': {
      kind: 'string',
      description:
        "true: elect as soon as the leader's process has ended; false: wait for the election timeout, as etcd does",
      default: 'true',
    },
    'heartbeat-interval': {
      kind: 'int',
      description: 'interval of heartbeats in ms',
      default: '250',
    },
    'snapshot-count': {
      kind: 'int',
      description: 'least number of log entries between snapshots',
      default: '10000',
    },
    'lease-reads': {
      kind: 'boolean',
      description:
        'the leader answers reads without asking others; requires clocks with about the same speed',
    },
    'quota-backend-bytes': {
      kind: 'int',
      description: 'size in bytes at which writes are refused; 0: 2 GiB, negative: no limit',
      default: '0',
    },
    'max-request-bytes': {
      kind: 'int',
      description: 'maximum size of a request in bytes',
      default: `${serverDefaults.maxRequestBytes}`,
    },
    'auto-compaction-mode': { kind: 'string', description: 'periodic or revision', default: 'periodic' },
    'auto-compaction-retention': {
      kind: 'string',
      description: 'history to keep: 1h, 30m, or a number of hours or revisions; 0: everything',
      default: '0',
    },
    'watch-progress-notify-interval': {
      kind: 'string',
      description: 'interval of progress notifications to idle watches',
      default: '10s',
    },
  },
  example: '--data-dir data --initial-cluster etcd-raft-0=127.0.0.1:7000',
  kubernetesTimings: ['--heartbeat-interval=100'],
  start: (world, config, flags) =>
    startGuardedMember(world, {
      ...config,
      dataDirectory: flags['data-dir'],
      initialCluster: flags['initial-cluster'],
      initialClusterState: clusterState(flags['initial-cluster-state']),
      initialClusterToken: flags['initial-cluster-token'],
      waitForMembers: flags['wait-for-members'],
      remoteRestore: flags['remote-restore'],
      listenClient: oneAddress('listen-client', flags['listen-client']),
      advertiseClient: oneAddress('advertise-client', flags['advertise-client']),
      openBackend: backendOf(world, flags.backend),
      electionTimeoutMs: flags['election-timeout'],
      electOnDisconnect: trueOrFalse('elect-on-disconnect', flags['elect-on-disconnect']),
      heartbeatIntervalMs: flags['heartbeat-interval'],
      snapshotEntries: flags['snapshot-count'],
      leaseReads: flags['lease-reads'],
      quotaBackendBytes: flags['quota-backend-bytes'],
      maxRequestBytes: flags['max-request-bytes'],
      autoCompaction: readAutoCompaction(flags['auto-compaction-mode'], flags['auto-compaction-retention']),
      watchProgressNotifyIntervalMs: duration(
        'watch-progress-notify-interval',
        flags['watch-progress-notify-interval'],
      ),
    }),
});

function clusterState(text: string): 'new' | 'existing' {
  if (text === 'new' || text === 'existing') return text;
  throw new Error(`--initial-cluster-state is new or existing, not '${text}'`);
}

function trueOrFalse(flag: string, text: string): boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  throw new FlagError(`--${flag} is true or false, not '${text}'`);
}

function oneAddress(flag: string, addresses: readonly Address[]): Address | undefined {
  if (addresses.length > 1) throw new Error(`--${flag} is one address`);
  return addresses[0];
}

function duration(flag: string, text: string): number {
  const ms = periodMs(text);
  if (ms === undefined || ms <= 0) throw new Error(`--${flag} is a time such as 10s or 10m, not '${text}'`);
  return ms;
}

function backendOf(world: World, kind: string): ((directory: string) => Promise<Backend>) | undefined {
  if (kind === 'memory') return undefined;
  if (kind !== 'lmdb') throw new Error(`--backend is memory or lmdb, not '${kind}'`);
  return async (directory) => {
    const { LmdbBackend } = await import('./mvcc/lmdb-backend.adapter.js');
    await world.disk.makeDirectory(directory);
    return new LmdbBackend({ path: `${directory}/state.mdb` });
  };
}
