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
    [{}, { runtime: 'restricted' }, { runtime: undefined }],
    [{}, { runtime: 'process' }, { runtime: 'process' }],
    [{}, { runtime: 'namespace' }, { runtime: 'namespace' }],
    [{}, externalCri, externalCri],
    [{ runtime: 'namespace' }, externalCri, externalCri],
    [{ containerRuntimeEndpoint: otherCriEndpoint.containerRuntimeEndpoint }, externalCri, otherCriEndpoint],
    [{ runtime: 'process', containerRuntimeEndpoint }, undefined, /cannot be used with/],
    [{ ociRuntime: 'runc' }, undefined, { runtime: 'namespace' }],
    [{ ociRuntime: 'runc' }, { runtime: 'restricted' }, { runtime: 'namespace' }],
    [{ ociRuntime: 'runc', runtime: 'process' }, undefined, /cannot be used with --runtime process/],
    [{ ociRuntime: 'runc' }, externalCri, /cannot be used with --container-runtime-endpoint/],
    [{ runtime: 'namespace' }, { runtime: 'process' }, { runtime: 'namespace' }],
    [{ runtime: 'process' }, { runtime: 'restricted' }, { runtime: 'process' }],
    [{ runtime: 'process' }, { runtime: 'namespace' }, { runtime: 'process' }],
    [{ containerRuntimeEndpoint }, { runtime: 'namespace' }, /created without --container-runtime/],
    [{ containerRuntimeEndpoint }, { runtime: 'process' }, /created without --container-runtime/],
  ] as const;
  for (const [flags, previousOptions, expected] of cases) {
    const name = JSON.stringify([flags, previousOptions]);
    if (expected instanceof RegExp) t.throws(() => chooseRuntime(flags, previousOptions), expected, name);
    else t.strictSame(chooseRuntime(flags, previousOptions), expected, name);
  }
});

t.test('pods run as containers if possible, and as host processes only by choice', async (t) => {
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
  const restricted = { runtime: 'restricted' } as const;
  t.strictSame(
    await choose({}, { previousOptions: restricted }),
    { runtime: 'namespace', ...containerSupport },
    'a later start uses containers',
  );
  t.strictSame(await choose({ prepared: true }, { previousOptions: restricted }), restricted);
  t.strictSame(await choose({}, { nodes: 0 }), restricted, 'no node runs pods');
  t.strictSame(unavailableFeatures, []);
  t.strictSame(await choose({}, {}, 'a setting', 'a program'), restricted);
  t.strictSame(unavailableFeatures, ["containers (only the built-in images' own programs run)"]);
  for (const previousOptions of [undefined, { runtime: 'namespace' }] as const)
    await t.rejects(
      choose(previousOptions === undefined ? { runtime: 'namespace' } : {}, { previousOptions }, 'a setting'),
      /needs a setting. --runtime process works/,
    );
});
