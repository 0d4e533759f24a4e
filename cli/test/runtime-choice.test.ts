// Tests the choice between the `namespace` runtime, which runs pods as containers, and the `process` runtime,
// which runs them as host processes.

import t from 'tap';
import { chooseRuntime, resolveRuntime } from '../src/features/settings/runtime-choice.js';

t.test('the runtime comes from the flags or the existing cluster, and conflicts are rejected', async (t) => {
  const externalCri = { runtime: 'namespace', containerRuntimeEndpoint: 'unix:///run/a.sock' } as const;
  const otherCriEndpoint = { ...externalCri, containerRuntimeEndpoint: 'unix:///run/b.sock' };
  const { containerRuntimeEndpoint } = externalCri;
  // Each case has the flags, the existing cluster's options (undefined for a new cluster), and the expected
  // result or error.
  const cases = [
    [{}, undefined, { runtime: undefined }],
    [{ runtime: 'namespace' }, undefined, { runtime: 'namespace' }],
    [{ containerRuntimeEndpoint }, undefined, externalCri],
    [{}, {}, { runtime: 'process' }],
    [{}, { runtime: 'namespace' }, { runtime: 'namespace' }],
    [{}, externalCri, externalCri],
    [{ runtime: 'namespace' }, externalCri, externalCri],
    [{ containerRuntimeEndpoint: otherCriEndpoint.containerRuntimeEndpoint }, externalCri, otherCriEndpoint],
    [{ runtime: 'process', containerRuntimeEndpoint }, undefined, /cannot be used with/],
    [{ ociRuntime: 'runc' }, undefined, { runtime: 'namespace' }],
    [{ ociRuntime: 'runc' }, {}, /created with --runtime process/],
    [{ ociRuntime: 'runc', runtime: 'process' }, undefined, /cannot be used with --runtime process/],
    [{ ociRuntime: 'runc' }, externalCri, /cannot be used with --container-runtime-endpoint/],
    [{ runtime: 'namespace' }, {}, /created with --runtime process/],
    [{ runtime: 'process' }, { runtime: 'namespace' }, /created with --runtime namespace/],
    [{ containerRuntimeEndpoint }, { runtime: 'namespace' }, /created with --runtime namespace/],
    [{ containerRuntimeEndpoint }, { runtime: 'process' }, /created with --runtime process/],
  ] as const;
  for (const [flags, previousOptions, expected] of cases) {
    const name = JSON.stringify([flags, previousOptions]);
    if (expected instanceof RegExp) t.throws(() => chooseRuntime(flags, previousOptions), expected, name);
    else t.strictSame(chooseRuntime(flags, previousOptions), expected, name);
  }
});

t.test('a new cluster runs pods as containers if possible, and otherwise as processes', async (t) => {
  const unavailableFeatures: string[] = [];
  const containerSupport = { placement: 'namespaces', ociRuntime: 'runc' } as const;
  const choose = (
    flags: Parameters<typeof resolveRuntime>[0],
    cluster: Partial<Parameters<typeof resolveRuntime>[1]>,
    ...missing: string[]
  ) =>
    resolveRuntime(
      flags,
      { previousOptions: undefined, nodes: 2, ...cluster },
      {
        checkContainers: async () => (missing.length === 0 ? containerSupport : { missing }),
        onUnavailable: (feature) => unavailableFeatures.push(feature),
      },
    );
  t.strictSame(await choose({}, {}), { runtime: 'namespace', ...containerSupport });
  t.strictSame(await choose({ runtime: 'process' }, {}), { runtime: 'process' });
  t.strictSame(
    await choose({}, { previousOptions: {} }),
    { runtime: 'process' },
    'old clusters keep processes',
  );
  t.strictSame(await choose({}, { nodes: 0 }), { runtime: 'process' }, 'no node runs pods');
  t.strictSame(unavailableFeatures, []);
  t.strictSame(await choose({}, {}, 'a setting', 'a program'), { runtime: 'process' });
  t.strictSame(unavailableFeatures, ['containers (pods run as host processes)']);
  for (const previousOptions of [undefined, { runtime: 'namespace' }] as const)
    await t.rejects(
      choose(previousOptions === undefined ? { runtime: 'namespace' } : {}, { previousOptions }, 'a setting'),
      previousOptions === undefined
        ? /needs a setting. --runtime process works/
        : /needs a setting. A new cluster with --runtime process works/,
    );
});
