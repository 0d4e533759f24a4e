// Tests that tuning options of `kubelab up`, such as --history-mib and --strict, become component flags.

import {
  type ClusterOptions,
  components,
  readCluster,
  topologyOf,
  writeCluster,
} from '@kubelab/supervisor/cluster';
import { toSwarmTopology } from '@kubelab/supervisor/containers';
import { createSimulation } from '@kubelab/world';
import { Command } from 'commander';
import t from 'tap';
import { composeFile } from '../src/features/compose/compose-file.js';
import { swarmFile } from '../src/features/compose/swarm-file.js';
import {
  chooseTuning,
  requireUsableAuditVariable,
  requireUsableVariables,
  type TuningFlags,
  tuningArguments,
} from '../src/features/settings/tuning.js';
import { addTuningOptions } from '../src/flags/tuning-options.js';

const baseCluster = { port: 6443, nodes: 1, hollowNodes: 0, dataDirectory: '/data' };

function parseFlags(...args: string[]): TuningFlags {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  addTuningOptions(command);
  return command.parse(args, { from: 'user' }).opts();
}

const argsOf = (cluster: ClusterOptions, componentName: string) =>
  components(cluster)
    .find(({ name }) => name === componentName)
    ?.args.join(' ');

t.test('the options reach the components, and later starts keep the values of omitted options', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const flags = parseFlags('--history-mib', '64', '--history-hours', '8', '--elect-on-disconnect', 'false');
  const storedCluster = world.disk
    .makeDirectory('/data')
    .then(() => writeCluster(world, { ...baseCluster, ...chooseTuning(flags, undefined) }))
    .then(() => readCluster(world, '/data'));
  await simulation.run({ untilMs: 10_000 });
  const secondStartTuning = chooseTuning(parseFlags('--history-hours', '9'), await storedCluster);
  t.match(argsOf({ ...baseCluster, ...secondStartTuning }, 'history-0'), '--max-size 64 --max-age 9');
  t.match(argsOf({ ...baseCluster, ...secondStartTuning }, 'etcd-raft-2'), '--elect-on-disconnect false');
  t.strictSame(
    chooseTuning(parseFlags(...tuningArguments(secondStartTuning)), undefined),
    secondStartTuning,
    'up --detach forwards the options unchanged',
  );
});

t.test('strict mode reaches the components, is remembered, and can be turned off', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const initialCluster = {
    ...baseCluster,
    ...chooseTuning(parseFlags('--strict', '--endpoint-delay', '2s'), undefined),
  };
  const storedCluster = world.disk
    .makeDirectory('/data')
    .then(() => writeCluster(world, initialCluster))
    .then(() => readCluster(world, '/data'));
  await simulation.run({ untilMs: 10_000 });
  const cluster = { ...baseCluster, ...chooseTuning(parseFlags(), await storedCluster) };
  for (const name of ['etcd-raft-0', 'apiserver-1', 'controller-manager-0', 'scheduler-0', 'node-1', 'dns-0'])
    t.match(argsOf(cluster, name), '--strict true', name);
  for (const name of ['kube-proxy-1', 'cloud-controller-manager-0'])
    t.match(argsOf(cluster, name), '--strict true --endpoint-delay 2s', name);
  const lenientCluster = { ...baseCluster, ...chooseTuning(parseFlags('--strict=false'), cluster) };
  t.notMatch(argsOf(lenientCluster, 'node-1'), /--strict true|--timings/);
  t.throws(() => chooseTuning(parseFlags('--timings=kubelab'), cluster), /--strict=false/);
  t.throws(() => requireUsableVariables({ KUBELAB_STRICT: 'true', KUBELAB_TIMINGS: 'kubelab' }), /unset/);
  t.throws(() => requireUsableVariables({ KUBELAB_STRICT: '1' }), /true or false/);
  t.throws(() => parseFlags('--endpoint-delay=2m'), /at most 60s/);
});

t.test('without the options, the components keep their defaults', async (t) => {
  const cluster = { ...baseCluster, ...chooseTuning(parseFlags(), undefined) };
  t.notMatch(argsOf(cluster, 'history-0'), /--max-/);
  t.notMatch(argsOf(cluster, 'etcd-raft-0'), /--elect-on-disconnect/);
  t.strictSame(tuningArguments(cluster), []);
});

t.test('an invalid value is refused with the name of its option or variable', async (t) => {
  for (const value of ['15', '1G', '-1', '64.5', '', '1048577'])
    t.throws(() => parseFlags(`--history-mib=${value}`), /--history-mib.* from 16 to 1048576/, value);
  t.throws(() => parseFlags('--history-hours', '0'), /--history-hours.* from 1 to 87600/);
  t.throws(() => parseFlags('--elect-on-disconnect', 'no'), /--elect-on-disconnect.* true or false/);
  t.throws(() => requireUsableVariables({ KUBELAB_HISTORY_HOURS: '8h' }), {
    message: "invalid KUBELAB_HISTORY_HOURS '8h': expected a whole number from 1 to 87600.",
    exitCode: 2,
  });
  t.doesNotThrow(() => requireUsableVariables({ KUBELAB_HISTORY_MIB: '16', KUBELAB_HISTORY_HOURS: '' }));
});

t.test('docker compose and Swarm have a variable for each tuning option', async (t) => {
  const topology = topologyOf({ nodes: 2, containers: true });
  for (const text of [composeFile({ nodes: 2 }), swarmFile(toSwarmTopology(topology))]) {
    t.match(text, `--max-size=\${KUBELAB_HISTORY_MIB:-1024}`);
    t.match(text, `--max-age=\${KUBELAB_HISTORY_HOURS:-168}`);
    t.match(text, `--elect-on-disconnect=\${KUBELAB_ELECT_ON_DISCONNECT:-true}`);
  }
});

t.test('timings and an audit policy reach the components', async (t) => {
  const cluster = {
    ...baseCluster,
    ...chooseTuning(parseFlags('--timings=kubernetes'), undefined),
    auditPolicyFile: '/p.yaml',
  };
  for (const name of ['etcd-raft-0', 'apiserver-1', 'controller-manager-0', 'scheduler-0', 'node-1', 'dns-0'])
    t.match(argsOf(cluster, name), '--timings kubernetes', name);
  t.match(
    argsOf(cluster, 'apiserver-1'),
    '--audit-policy-file /p.yaml --audit-log-path /data/apiserver-1/audit.log',
  );
  t.notMatch(argsOf(baseCluster, 'apiserver-1'), '--audit');
  t.throws(() => parseFlags('--timings=slow'), /kubelab or kubernetes/);
  await t.rejects(
    requireUsableAuditVariable({ KUBELAB_AUDIT_POLICY: 'p.yaml' }),
    /KUBELAB_AUDIT_POLICY, line 1: the Policy must be a YAML mapping/,
  );
});
