// Unit tests for small kubelet helpers that need no running kubelet.

import { quantityValue } from '@kubelab/api/quantity';
import t from 'tap';
import { readMachine } from '../src/machine/machine.adapter.js';
import { capacityOf } from '../src/node/heartbeat.js';
import { nodeLabels } from '../src/node/labels.js';
import { Backoff } from '../src/pod/containers/backoff.js';
import { expandVariables } from '../src/pod/sources/env.js';
import { isOwnWrite } from '../src/pod/status/written-status.js';
import { commandOf } from '../src/runtime/process/images.js';
import { addressAt, gatewayOf, nextFreeAddressIndex } from '../src/runtime/process/network.js';
import { hostPathOf } from '../src/runtime/process/paths.js';

t.test('variables are expanded and escaped as in Kubernetes', async (t) => {
  const env = { A: '1' };
  t.equal(expandVariables('$(A) $$(A) $(B)', env), '1 $(A) $(B)');
});

t.test('the back-off doubles up to 300 s', async (t) => {
  const backoff = new Backoff(10_000);
  t.equal(backoff.remainingMs('p', 0, 0), 0);
  for (const delayMs of [10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000]) {
    backoff.recordAttempt('p', 0);
    t.equal(backoff.delayMs('p'), delayMs);
  }
});

t.test('pod IP allocation skips reserved and used addresses of the CIDR', async (t) => {
  t.equal(addressAt('127.64.1.0/24', 2), '127.64.1.2');
  // The search begins after index 1. In a /30, index 3 is the broadcast address.
  t.equal(nextFreeAddressIndex('10.0.0.0/29', new Set(['10.0.0.2']), 1), 3);
  t.equal(nextFreeAddressIndex('10.0.0.0/30', new Set(['10.0.0.2']), 1), undefined);
});

t.test('a path below a mount is mapped to its host directory', async (t) => {
  const mounts = [{ containerPath: '/srv', hostPath: '/v/a' }];
  t.strictSame(
    ['/srv', '/srv/x', '/srvx'].map((text) => hostPathOf(text, mounts)),
    ['/v/a', '/v/a/x', '/srvx'],
  );
});

t.test('isOwnWrite recognizes watch events that only echo a status write by the kubelet', async (t) => {
  const makePod = (metadata: object, phase = 'Running') => ({
    apiVersion: 'v1',
    kind: 'Pod',
    status: { phase },
    metadata: { name: 'web', resourceVersion: '7', generation: 1, labels: { a: '1' }, ...metadata },
  });
  const oldPod = makePod({ resourceVersion: '6' }, 'Pending');
  // The last argument of `isOwnWrite` is the resourceVersion of the kubelet's latest status write.
  t.equal(isOwnWrite(makePod({}), oldPod, '7'), true);
  t.equal(isOwnWrite(makePod({}), oldPod, '6'), false, 'another client wrote later');
  t.equal(isOwnWrite(makePod({}), undefined, '7'), false, 'the pod is new to this kubelet');
  t.equal(isOwnWrite(makePod({}, 'Succeeded'), oldPod, '7'), false, 'a finished pod needs clean-up');
  // After an interrupted watch, an event may combine missed changes with the kubelet's own write.
  const missedChanges = [
    { generation: 2 },
    { labels: { a: '2' } },
    { annotations: { b: '1' } },
    { deletionTimestamp: 'now' },
  ];
  for (const change of missedChanges)
    t.equal(isOwnWrite(makePod(change), oldPod, '7'), false, JSON.stringify(change));
});

t.test('a node reports the fields that Helm charts read', async (t) => {
  const capacity = capacityOf(readMachine(), '.');
  for (const name of ['cpu', 'memory', 'ephemeral-storage', 'pods'])
    t.ok(quantityValue(capacity[name]) > 0, name);
  const labels = nodeLabels('mac', { os: 'darwin', architecture: 'arm64' });
  t.match(labels, { 'kubernetes.io/os': 'linux', 'beta.kubernetes.io/arch': 'arm64' });
});

t.test('the command and args of a container override the entrypoint and cmd of its image', async (t) => {
  const commandLine = (image: object, command: string[], args: string[]) => {
    const commandParts = commandOf({ entrypoint: [], env: {}, workingDir: '', ...image }, { command, args });
    return [...commandParts.fromImage, ...commandParts.fromSpec].join(' ');
  };
  // `optionsTo` is the command that receives the args if the first arg is an option, such as `-c`.
  const busybox = { cmd: ['sh'], optionsTo: ['sh'] };
  t.equal(commandLine(busybox, [], []), 'sh');
  t.equal(commandLine(busybox, [], ['sleep', '1000']), 'sleep 1000');
  t.equal(
    commandLine(busybox, [], ['-c', 'true']),
    'sh -c true',
    'args that begin with an option go to sh, as manifests for earlier versions of kubelab expect',
  );
  t.equal(commandLine(busybox, ['echo'], ['-n']), 'echo -n');
  t.equal(commandLine({ entrypoint: ['node'], cmd: ['app.js'] }, [], []), 'node app.js');
  t.equal(commandLine({ entrypoint: ['node'], cmd: ['app.js'] }, [], ['-v']), 'node -v');
});

t.test('a pod CIDR without a gateway address is an error', async (t) => {
  t.equal(gatewayOf('fd00:1::/64'), 'fd00:1::1');
  t.throws(() => gatewayOf('fd00:1::/200'), /'fd00:1::\/200' has no address for a gateway/);
});
