import t from 'tap';
import { allowed, PolicyIndex } from '../src/index.js';
import { labelSelector, makePolicy, selectNamespace, selectPod } from './fixtures.js';

t.test('evaluating all pairs of 1,000 pods against 200 policies takes under 15 s of CPU time', async (t) => {
  const namespaceNames = Array.from({ length: 20 }, (_, i) => `n${i}`);
  const namespaces = namespaceNames.map((name) => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { ns: name } },
  }));
  const pods = Array.from({ length: 1000 }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `p${i}`, namespace: namespaceNames[i % 20] ?? '', labels: { pod: `${i % 7}` } },
    spec: { containers: [] },
    status: { podIP: `10.244.${i >> 8}.${i & 255}`, hostIP: '192.0.2.1' },
  }));
  const policies = Array.from({ length: 200 }, (_, i) =>
    makePolicy(
      {
        podSelector: selectPod(`${i % 7}`),
        ingress: [
          { from: [{ ipBlock: { cidr: '198.51.100.0/24' } }], ports: [{ port: 81 }] },
          {
            from: [
              { namespaceSelector: selectNamespace(`n${i % 13}`), podSelector: labelSelector({ pod: '3' }) },
            ],
            ports: [{ port: 80 }],
          },
        ],
      },
      { name: `policy-${i}`, namespace: namespaceNames[i % 20] ?? '' },
    ),
  );
  const cpuBefore = process.cpuUsage();
  const index = new PolicyIndex({ policies, pods, namespaces });
  let allowedCount = 0;
  for (const from of pods)
    for (const to of pods)
      if (allowed(index, { from: { pod: from }, to: { pod: to }, protocol: 'TCP', port: 80 }).allowed)
        allowedCount += 1;
  const { user, system } = process.cpuUsage(cpuBefore);
  t.ok(allowedCount > 0 && allowedCount < 1_000_000, `${allowedCount} of 1,000,000 connections are allowed`);
  t.ok(user + system < 15_000_000, `${((user + system) / 1e6).toFixed(1)} s of CPU time`);
});
