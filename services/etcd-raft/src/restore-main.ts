import { FlagError, helpText, parseFlags } from '@kubelab/component';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { initialClusterTokenDefault } from './server/bootstrap/new-cluster.js';
import { restoreSnapshot } from './server/bootstrap/restore-snapshot.js';

/**
 * Like `etcdctl snapshot restore`: creates the data directory of one member of a new
 * cluster from a saved snapshot.
 */
const flags = {
  snapshot: { kind: 'path', description: 'what etcdctl snapshot save wrote, here or with an etcd' },
  name: { kind: 'string', description: 'of the member' },
  'data-dir': { kind: 'path', description: 'its folder, to be made' },
  'initial-cluster': { kind: 'members', description: 'all members of the new cluster: NAME=HOST:PORT,...' },
  'initial-cluster-token': {
    kind: 'string',
    description: 'distinguishes clusters that have the same members',
    default: initialClusterTokenDefault,
  },
  'skip-hash-check': { kind: 'boolean', description: "the file is a copy of an etcd member's database" },
  'bump-revision': {
    kind: 'int',
    description: 'add this to the revision, so that none is used twice; needs --mark-compacted',
    default: '0',
  },
  'mark-compacted': {
    kind: 'boolean',
    description: 'compact at the new revision, so that watchers read everything again; needs --bump-revision',
  },
} as const;

const command = 'node dist/etcd-raft-restore.mjs';
const description =
  'Makes the data directory of a member of a new cluster from a saved snapshot of kubelab or of etcd. Once for each ' +
  'member, each with the same file and the same --initial-cluster, before any is started (with these flags too).';
const example =
  '--snapshot saved.db --name etcd-raft-0 --data-dir data --initial-cluster etcd-raft-0=127.0.0.1:7000';

const args = process.argv.slice(2);
if (args.includes('--help')) process.stdout.write(helpText(command, description, flags, example));
else
  try {
    const options = parseFlags(flags, args);
    if (options['bump-revision'] < 0 || options['bump-revision'] > 0 !== options['mark-compacted'])
      throw new FlagError('give both --mark-compacted and a --bump-revision above 0, or neither');
    const world = createRealWorld({ host: options.name });
    const telemetry = createTelemetry({
      component: 'etcd-raft',
      instance: options.name,
      world,
      level: 'warn',
    });
    const { revision, usersNeedingPassword } = await restoreSnapshot(world, {
      snapshotPath: options.snapshot,
      name: options.name,
      dataDirectory: options['data-dir'],
      initialCluster: options['initial-cluster'],
      initialClusterToken: options['initial-cluster-token'],
      skipHashCheck: options['skip-hash-check'],
      bumpRevision: options['bump-revision'],
      log: telemetry.log,
    });
    // These users have password hashes from upstream etcd, which kubelab cannot verify.
    if (usersNeedingPassword.length > 0)
      process.stderr.write(
        `passwords of these users were hashed by etcd and do not work here; give them new ones: ${usersNeedingPassword.join(', ')}\n`,
      );
    process.stdout.write(`restored revision ${revision} for ${options.name} in ${options['data-dir']}\n`);
  } catch (error) {
    process.stderr.write(`etcd-raft restore: ${messageOf(error)}\n`);
    process.exitCode = error instanceof FlagError ? 2 : 1;
  }
