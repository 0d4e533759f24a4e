// Conformance checks for ConfigMap, Secret, downward API, projected and emptyDir volumes. Each check receives
// a `Lab`: an API client with a separate namespace.

import type { Manifest } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { expect, fieldAt, formatValue } from '../match.js';
import { exec, readLog, runInPod, startPod, untilRunning } from '../pods.js';
import { busybox, idleContainer } from '../samples.js';
import { subPathExprChecks } from './sub-path-expressions.js';

const baseCheck = checkFactoryFor('storage');
/** Defines a check that needs nodes, unlike `baseCheck`. */
const check = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });
const needsIsolation = { needs: ['nodes', 'isolated containers'] as const };

const volumeMounts = [{ name: 'lab', mountPath: '/lab' }];

/**
 * Runs a command with the volume at /lab. Each path is a separate argument, because kubelab's process runtime
 * translates a mount path only if it is a whole argument.
 */
function runWithVolume(
  lab: Lab,
  volume: object,
  command: readonly string[],
  extraFields: object = {},
): Promise<string> {
  const volumes = [{ name: 'lab', ...volume }];
  return runInPod(lab, command, { container: { volumeMounts, ...extraFields }, spec: { volumes } });
}

function readFileMode(lab: Lab, volume: object, path: string): Promise<string> {
  return runWithVolume(lab, volume, ['stat', '-L', '-c', '%a', path]);
}

/** Fields of a volume's source. */
interface SourceFields {
  readonly defaultMode?: number;
  readonly items?: readonly object[];
  readonly optional?: boolean;
}

interface VolumeType {
  readonly title: string;
  readonly plural: 'configmaps' | 'secrets';
  /** Returns a volume for the named ConfigMap or Secret. */
  readonly makeVolume: (name: string, fields?: SourceFields) => object;
}

const volumeTypes: readonly VolumeType[] = [
  {
    title: 'a ConfigMap volume',
    plural: 'configmaps',
    makeVolume: (name, fields = {}) => ({ configMap: { name, ...fields } }),
  },
  {
    title: 'a Secret volume',
    plural: 'secrets',
    makeVolume: (secretName, fields = {}) => ({ secret: { secretName, ...fields } }),
  },
  {
    title: 'a projected ConfigMap',
    plural: 'configmaps',
    makeVolume: (name, fields = {}) => projectedVolume('configMap', name, fields),
  },
  {
    title: 'a projected Secret',
    plural: 'secrets',
    makeVolume: (name, fields = {}) => projectedVolume('secret', name, fields),
  },
];

/** In a projected volume, defaultMode is set on the volume, and the other fields on the source. */
function projectedVolume(source: string, name: string, { defaultMode, ...fields }: SourceFields) {
  return {
    projected: {
      sources: [{ [source]: { name, ...fields } }],
      ...(defaultMode === undefined ? {} : { defaultMode }),
    },
  };
}

function settingsManifest(plural: string, values: object): Manifest {
  return { metadata: { name: 'settings' }, [plural === 'secrets' ? 'stringData' : 'data']: values };
}

const updateTimeoutMs = 130_000;
/**
 * Checks of updates need a long timeout, because kubelets refresh mounted ConfigMaps and Secrets once a
 * minute.
 */
const slowCheckOptions = { needs: ['nodes'] as const, limitMs: 150_000 };

async function untilFileHas(lab: Lab, path: string, expectedContent: string | RegExp): Promise<void> {
  await lab.retryUntilNoProblem(
    async () => {
      const { out } = await exec(lab, ['cat', path]);
      const matches =
        typeof expectedContent === 'string' ? out === expectedContent : expectedContent.test(out);
      return matches ? undefined : `has ${formatValue(out)}, not ${expectedContent}`;
    },
    path,
    updateTimeoutMs,
  );
}

async function startWithVolumes(lab: Lab, volumes: object[], extraFields: object = {}): Promise<void> {
  await startPod(lab, { container: { volumeMounts }, spec: { volumes }, ...extraFields });
  await untilRunning(lab);
}

const nestedPathItems = { items: [{ key: 'color', path: 'deep/er/hue' }] };

const volumeTypeChecks: readonly ConformanceCheck[] = volumeTypes.flatMap(({ title, plural, makeVolume }) => {
  const createSettings = (lab: Lab) =>
    lab.create(plural, settingsManifest(plural, { color: 'red', size: 'big' }));
  const checkAsNonRoot = (lab: Lab, fields: SourceFields, path: string) =>
    createSettings(lab).then(async () => {
      const spec = {
        volumes: [{ name: 'lab', ...makeVolume('settings', fields) }],
        securityContext: { runAsUser: 1000, fsGroup: 1001 },
      };
      const text = await runInPod(lab, ['sh', '-c', 'id -u; cat "$0"', path], {
        container: { volumeMounts },
        spec,
      });
      expect(text, '1000\nred');
    });
  const commonChecks = [
    check(`${title} has a file for each key`, async (lab) => {
      await createSettings(lab);
      expect(await runWithVolume(lab, makeVolume('settings'), ['cat', '/lab/color', '/lab/size']), 'redbig');
    }),
    check(`${title} takes a default mode`, async (lab) => {
      await createSettings(lab);
      expect(await readFileMode(lab, makeVolume('settings', { defaultMode: 0o400 }), '/lab/color'), '400\n');
    }),
    check(`${title} puts keys at chosen paths`, async (lab) => {
      await createSettings(lab);
      expect(
        await runWithVolume(lab, makeVolume('settings', nestedPathItems), ['cat', '/lab/deep/er/hue']),
        'red',
      );
    }),
    check(`${title} takes a mode for each path`, async (lab) => {
      await createSettings(lab);
      const items = [{ key: 'color', path: 'hue', mode: 0o400 }];
      expect(await readFileMode(lab, makeVolume('settings', { items }), '/lab/hue'), '400\n');
    }),
    check(`${title} can be mounted twice`, async (lab) => {
      await createSettings(lab);
      const volumes = ['lab', 'two'].map((name) => ({ name, ...makeVolume('settings') }));
      const mounts = [...volumeMounts, { name: 'two', mountPath: '/two' }];
      const container = { volumeMounts: mounts };
      expect(
        await runInPod(lab, ['cat', '/lab/color', '/two/size'], { container, spec: { volumes } }),
        'redbig',
      );
    }),
    baseCheck(
      `${title} can be read by other users than root`,
      (lab) => checkAsNonRoot(lab, { defaultMode: 0o440 }, '/lab/color'),
      needsIsolation,
    ),
    baseCheck(
      `${title} follows optional objects that come, change and go`,
      async (lab) => {
        await startWithVolumes(lab, [{ name: 'lab', ...makeVolume('settings', { optional: true }) }]);
        await createSettings(lab);
        await untilFileHas(lab, '/lab/color', 'red');
        await lab.replace(plural, 'settings', ({ data: _, ...rest }) => ({
          ...rest,
          ...settingsManifest(plural, { color: 'blue' }),
          metadata: rest.metadata,
        }));
        await untilFileHas(lab, '/lab/color', 'blue');
        await lab.remove(plural, 'settings');
        await untilFileHas(lab, '/lab/color', '');
      },
      slowCheckOptions,
    ),
  ];
  if (plural === 'secrets') return commonChecks;
  return [
    ...commonChecks,
    baseCheck(
      `${title} follows changes`,
      async (lab) => {
        await createSettings(lab);
        await startWithVolumes(lab, [{ name: 'lab', ...makeVolume('settings') }]);
        await lab.patch(plural, 'settings', { data: { color: 'blue' } });
        await untilFileHas(lab, '/lab/color', 'blue');
      },
      slowCheckOptions,
    ),
    baseCheck(
      `${title} with chosen paths can be read by other users than root`,
      (lab) => checkAsNonRoot(lab, nestedPathItems, '/lab/deep/er/hue'),
      needsIsolation,
    ),
  ];
});

const mebibyte = 1_048_576;
const resources = { requests: { cpu: '250m', memory: '32Mi' }, limits: { cpu: '1250m', memory: '64Mi' } };
const labels = { app: 'pod', color: 'red' };

function downwardVolume(items: object[], isProjected: boolean, extraFields: object = {}): object {
  return isProjected
    ? { projected: { sources: [{ downwardAPI: { items } }], ...extraFields } }
    : { downwardAPI: { items, ...extraFields } };
}

const downwardApiChecks: readonly ConformanceCheck[] = [false, true].flatMap((isProjected) => {
  const title = isProjected ? 'a projected downward file' : 'a downward file';
  const resourceVolume = (resource: string, extraFields: object = {}) => {
    const resourceFieldRef = { containerName: 'main', resource, ...extraFields };
    return downwardVolume([{ path: 'amount', resourceFieldRef }], isProjected);
  };
  const resourceCheck = (
    name: string,
    resource: string,
    expectedContent: string | RegExp,
    { divisor, limited = true }: { divisor?: string; limited?: boolean } = {},
  ) =>
    check(`${title} has the ${name}`, async (lab) => {
      const volume = resourceVolume(resource, divisor === undefined ? {} : { divisor });
      expect(
        await runWithVolume(lab, volume, ['cat', '/lab/amount'], limited ? { resources } : {}),
        expectedContent,
      );
    });
  const podNameItems = [{ path: 'name', fieldRef: { fieldPath: 'metadata.name' } }];
  const updateCheck = (metadataField: 'labels' | 'annotations') =>
    baseCheck(
      `${title} follows the pod's ${metadataField}`,
      async (lab) => {
        const volume = downwardVolume(
          [{ path: metadataField, fieldRef: { fieldPath: `metadata.${metadataField}` } }],
          isProjected,
        );
        const metadata = { name: 'pod', [metadataField]: labels };
        await startWithVolumes(lab, [{ name: 'lab', ...volume }], { metadata });
        await untilFileHas(lab, `/lab/${metadataField}`, /^color="red"$/m);
        await lab.patch('pods', 'pod', { metadata: { [metadataField]: { color: 'blue' } } });
        await untilFileHas(lab, `/lab/${metadataField}`, /^color="blue"$/m);
      },
      slowCheckOptions,
    );
  return [
    resourceCheck('CPU limit', 'limits.cpu', '2'),
    resourceCheck('CPU request in thousandths', 'requests.cpu', '250', { divisor: '1m' }),
    resourceCheck('memory limit', 'limits.memory', String(64 * mebibyte)),
    resourceCheck('memory request', 'requests.memory', String(32 * mebibyte)),
    resourceCheck("node's CPUs in place of a limit", 'limits.cpu', /^[1-9]\d*$/, { limited: false }),
    resourceCheck("node's memory in place of a limit", 'limits.memory', /^[1-9]\d{6,}$/, { limited: false }),
    check(`${title} has the pod's name`, async (lab) => {
      expect(
        await runWithVolume(lab, downwardVolume(podNameItems, isProjected), ['cat', '/lab/name']),
        'pod',
      );
    }),
    check(`${title} takes a default mode`, async (lab) => {
      expect(
        await readFileMode(
          lab,
          downwardVolume(podNameItems, isProjected, { defaultMode: 0o400 }),
          '/lab/name',
        ),
        '400\n',
      );
    }),
    check(`${title} takes a mode of its own`, async (lab) => {
      const volume = downwardVolume(
        podNameItems.map((file) => ({ ...file, mode: 0o400 })),
        isProjected,
      );
      expect(await readFileMode(lab, volume, '/lab/name'), '400\n');
    }),
    updateCheck('labels'),
    updateCheck('annotations'),
  ];
});

const emptyDirMedia = [
  { name: 'on disk', emptyDir: {} },
  { name: 'in memory', emptyDir: { medium: 'Memory' } },
];

const emptyDirChecks: readonly ConformanceCheck[] = [
  ...emptyDirMedia.flatMap(({ name, emptyDir }) => [
    check(`an emptyDir ${name} is open to all`, async (lab) => {
      // Like the official check, this check ignores the sticky bit, which a tmpfs has by default.
      expect(await readFileMode(lab, { emptyDir }, '/lab'), /^1?777\n$/);
    }),
    ...['644', '666', '777'].flatMap((mode) => {
      const script = `echo hello > "$0"; chmod ${mode} "$0"; stat -c %a "$0"; cat "$0"`;
      const command = ['sh', '-c', script, '/lab/file'];
      return [
        check(`an emptyDir ${name} keeps a file of mode ${mode}`, async (lab) => {
          expect(await runWithVolume(lab, { emptyDir }, command), `${mode}\nhello\n`);
        }),
        baseCheck(
          `an emptyDir ${name} keeps a file of mode ${mode} of another user than root`,
          async (lab) => {
            const securityContext = { runAsUser: 1001 };
            const text = await runWithVolume(
              lab,
              { emptyDir },
              ['sh', '-c', `id -u; ${script}`, '/lab/file'],
              {
                securityContext,
              },
            );
            expect(text, `1001\n${mode}\nhello\n`);
          },
          needsIsolation,
        ),
      ];
    }),
  ]),
  check('containers share an emptyDir', async (lab) => {
    const container = (name: string, command: string[]) => ({ name, image: busybox, command, volumeMounts });
    const writerContainer = container('main', ['sh', '-c', 'echo hello > "$0"; sleep 3600', '/lab/file']);
    const readerContainer = container('reader', [
      'sh',
      '-c',
      'until test -s "$0"; do sleep 0.1; done; cat "$0"; sleep 3600',
      '/lab/file',
    ]);
    await startPod(lab, {
      spec: { containers: [writerContainer, readerContainer], volumes: [{ name: 'lab', emptyDir: {} }] },
    });
    await lab.untilMatches('pods', 'pod', { status: { phase: 'Running' } });
    await lab.retryUntilNoProblem(async () => {
      const text = await readLog(lab, 'pod', { container: 'reader' });
      return text === 'hello\n' ? undefined : `the reader has ${formatValue(text)}`;
    }, 'the file');
  }),
];

async function checkSubPath(
  lab: Lab,
  volume: object,
  key: string,
  expectedContent: string,
  mountPath = '/lab/file',
): Promise<void> {
  const mounts = [{ name: 'lab', mountPath, subPath: key }];
  expect(await runWithVolume(lab, volume, ['cat', mountPath], { volumeMounts: mounts }), expectedContent);
}

const subPathChecks: readonly ConformanceCheck[] = [
  check('a key of a ConfigMap is mounted by subPath', async (lab) => {
    await lab.create('configmaps', settingsManifest('configmaps', { color: 'red' }));
    await checkSubPath(lab, { configMap: { name: 'settings' } }, 'color', 'red');
  }),
  baseCheck(
    "a key of a ConfigMap is mounted over the image's file",
    async (lab) => {
      await lab.create('configmaps', settingsManifest('configmaps', { color: 'red' }));
      await checkSubPath(lab, { configMap: { name: 'settings' } }, 'color', 'red', '/etc/passwd');
    },
    { needs: ['nodes'] },
  ),
  check('a key of a Secret is mounted by subPath', async (lab) => {
    await lab.create('secrets', settingsManifest('secrets', { color: 'red' }));
    await checkSubPath(lab, { secret: { secretName: 'settings' } }, 'color', 'red');
  }),
  check('a downward file is mounted by subPath', async (lab) => {
    const items = [{ path: 'name', fieldRef: { fieldPath: 'metadata.name' } }];
    await checkSubPath(lab, { downwardAPI: { items } }, 'name', 'pod');
  }),
  check('a projected file is mounted by subPath', async (lab) => {
    await lab.create('configmaps', settingsManifest('configmaps', { color: 'red' }));
    await checkSubPath(lab, projectedVolume('configMap', 'settings', {}), 'color', 'red');
  }),
];

const otherChecks: readonly ConformanceCheck[] = [
  check('a ConfigMap volume has binary data', async (lab) => {
    const binary = Buffer.from([222, 202, 0, 10]);
    await lab.create('configmaps', {
      ...settingsManifest('configmaps', { text: 'a' }),
      binaryData: { bytes: binary.toString('base64') },
    });
    const volume = { configMap: { name: 'settings' } };
    expect(await runWithVolume(lab, volume, ['od', '-An', '-tx1', '/lab/bytes']), /de\s+ca\s+00\s+0a/);
  }),
  check('a Secret of another namespace does not show', async (lab) => {
    const namespace = `${lab.id}-other`;
    await lab.create('namespaces', { metadata: { name: namespace } });
    await lab.create('secrets', settingsManifest('secrets', { color: 'blue' }), { namespace });
    await lab.create('secrets', settingsManifest('secrets', { color: 'red' }));
    expect(await runWithVolume(lab, { secret: { secretName: 'settings' } }, ['cat', '/lab/color']), 'red');
  }),
  check('Secret and ConfigMap volumes do not disturb each other', async (lab) => {
    await lab.create('configmaps', settingsManifest('configmaps', { color: 'red' }));
    await lab.create('secrets', settingsManifest('secrets', { color: 'blue' }));
    const volumes = [
      { name: 'lab', configMap: { name: 'settings' } },
      { name: 'two', secret: { secretName: 'settings' } },
    ];
    const container = { volumeMounts: [...volumeMounts, { name: 'two', mountPath: '/two' }] };
    expect(
      await runInPod(lab, ['cat', '/lab/color', '/two/color'], { container, spec: { volumes } }),
      'redblue',
    );
  }),
  check('a projected volume joins all sources', async (lab) => {
    await lab.create('configmaps', settingsManifest('configmaps', { color: 'red' }));
    await lab.create('secrets', settingsManifest('secrets', { size: 'big' }));
    const items = [{ path: 'name', fieldRef: { fieldPath: 'metadata.name' } }];
    const sources = [
      { configMap: { name: 'settings' } },
      { secret: { name: 'settings' } },
      { downwardAPI: { items } },
    ];
    const files = ['/lab/color', '/lab/size', '/lab/name'];
    expect(await runWithVolume(lab, { projected: { sources } }, ['cat', ...files]), 'redbigpod');
  }),
  check('pods mount fifty ConfigMaps', async (lab) => {
    const configMapNames = Array.from({ length: 50 }, (_, index) => `map-${index}`);
    await Promise.all(
      configMapNames.map((name) => lab.create('configmaps', { metadata: { name }, data: { name } })),
    );
    const volumes = configMapNames.map((name) => ({ name, configMap: { name } }));
    const mounts = configMapNames.map((name) => ({ name, mountPath: `/lab/${name}` }));
    const podNames = ['a', 'b', 'c', 'd', 'e'];
    const start = (name: string) =>
      startPod(lab, { name, container: { ...idleContainer, volumeMounts: mounts }, spec: { volumes } });
    await Promise.all(podNames.map(start));
    for (const name of podNames) await untilRunning(lab, name);
    const pod = await lab.read('pods', 'a');
    expect(fieldAt(pod, 'status.phase'), 'Running');
  }),
];

export const volumeChecks: readonly ConformanceCheck[] = [
  ...volumeTypeChecks,
  ...downwardApiChecks,
  ...emptyDirChecks,
  ...subPathChecks,
  ...subPathExprChecks,
  ...otherChecks,
];
