import t from 'tap';
import { findResourceByName, warningsFor } from '../../src/index.js';
import { decodeWithDefaults, podWith } from '../support.js';

const warningsOf = (resourceName: string, body: object, oldObject?: object) => {
  const kindInfo = findResourceByName(resourceName);
  if (kindInfo === undefined) throw new Error(`no kind ${resourceName}`);
  return warningsFor(
    kindInfo,
    decodeWithDefaults(kindInfo, body),
    oldObject === undefined ? undefined : decodeWithDefaults(kindInfo, oldObject),
  );
};

const rows: readonly (readonly [kind: string, body: object, warnings: readonly string[]])[] = [
  ['pods', podWith(), []],
  [
    'pods',
    { ...podWith(), metadata: { name: 'a.b' } },
    [
      "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [must not contain dots]",
    ],
  ],
  [
    'pods',
    podWith({
      affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'z' }] } },
    }),
    [
      'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector: a null labelSelector results in matching no pod',
    ],
  ],
  [
    'svc',
    { metadata: { name: 's' }, spec: { externalName: 'a.b' } },
    ['spec.externalName is ignored when spec.type is not "ExternalName"'],
  ],
  ['leases', { metadata: { name: 'x', finalizers: ['a', 'e.com/b', 'orphan'] } }, []],
  [
    'pods',
    podWith({ nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }),
    ['spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead'],
  ],
  [
    'podtemplates',
    { metadata: { name: 't' }, template: podWith({ terminationGracePeriodSeconds: -1 }) },
    [
      'template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1',
    ],
  ],
  [
    'pods',
    podWith({ volumes: [{ name: 'v', gitRepo: { repository: 'r' } }] }),
    ['spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+'],
  ],
  [
    'pods',
    podWith({ imagePullSecrets: [{ name: 'a' }, { name: 'a' }, {}] }),
    [
      'spec.imagePullSecrets[1].name: duplicate name "a"',
      'spec.imagePullSecrets[2].name: invalid empty name ""',
    ],
  ],
  [
    'pods',
    podWith({ hostAliases: [{ ip: '1.1.1.1' }, { ip: '1.1.1.1' }] }),
    ['spec.hostAliases[1].ip: duplicate ip "1.1.1.1"'],
  ],
  [
    'pods',
    podWith({}, { env: [{ name: 'A' }, { name: 'A' }] }),
    ['spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply'],
  ],
  [
    'pods',
    podWith({}, { resources: { requests: { memory: '100m' } } }),
    [
      'spec.containers[0].resources.requests[memory]: fractional byte value "100m" is invalid, must be an integer',
    ],
  ],
  [
    'deploy',
    {
      metadata: { name: 'd' },
      spec: { template: podWith({ nodeSelector: { 'beta.kubernetes.io/arch': 'x' } }) },
    },
    [
      'spec.template.spec.nodeSelector[beta.kubernetes.io/arch]: deprecated since v1.14; use "kubernetes.io/arch" instead',
    ],
  ],
  [
    'pv',
    { metadata: { name: 'p' }, spec: { persistentVolumeReclaimPolicy: 'Recycle' } },
    [
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
    ],
  ],
];

t.test('deprecated and questionable values produce warnings', async (t) => {
  for (const [resourceName, body, expectedWarnings] of rows)
    t.strictSame(warningsOf(resourceName, body), expectedWarnings, `${resourceName} ${JSON.stringify(body)}`);
});

t.test('an update of a pod does not repeat its warnings', async (t) => {
  const oldObject = podWith({ nodeSelector: { 'beta.kubernetes.io/os': 'linux' } });
  t.strictSame(warningsOf('pods', oldObject, oldObject), []);
});
