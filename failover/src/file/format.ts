/**
 * The definition of a failover test's fields. The parser reads values through it, and schema.ts derives the
 * JSON Schema from it. Rules that involve several fields, or other files, belong to the parser.
 */
import type { YamlMap, YamlNode } from '@kubelab/api';
import { parseRate } from '@kubelab/chaos';
import {
  errorAt,
  type failoverFields,
  requireItems,
  requireString,
  toPlainValue,
} from '@kubelab/chaos-engine/scenario';
import { ipFamilyChoices, proxyModes } from '@kubelab/supervisor/cluster';
import { optionFields } from '@kubelab/supervisor/config-file';
import { scalableKinds } from '@kubelab/supervisor/kinds';
import { timingsNames } from '@kubelab/world';
import { defaultRate, rateRange } from '../client/timing.js';
import { volumeTypes } from '../contract.js';
import { type BuiltInFault, builtInFaults } from '../row-table.js';
import {
  booleanField,
  count,
  decimal,
  dictionary,
  duration,
  exactText,
  type Field,
  fromKeys,
  list,
  nested,
  oneOf,
  optional,
  orAuto,
  section,
  text,
  textList,
  textOrList,
  unparsedField,
  withDefault,
} from './field-types.js';
import { requestFields } from './http-request.js';
import { mapOf, optionalItems, stringOf } from './values.js';

const countRange = { min: 0, max: 1_000_000 };
const limitFields = {
  outage: duration('The longest time without a successful operation. Default: 30s.'),
  errorRate: optional(
    {
      description: 'The fraction of operations that failed or have an unknown outcome.',
      anyOf: [{ type: 'string', pattern: '^[0-9.]+%$' }, { const: 0 }],
    },
    parsePercentage,
  ),
  latency: duration('The 99th percentile latency of successful operations.'),
  recovery: duration('The time from the start of a fault until errors and stalls stop.', { minMs: 0 }),
  lostWrites: count('Acknowledged writes that are not read back. Default: 0.', countRange),
  duplicates: count('Extra copies of values in the final read.', countRange),
};
export const limitsFormat = section(limitFields);
export const faultLimits = nested('Limits for one fault, workload or row.', limitsFormat);
export const expectFormat = section({
  ...limitFields,
  ...fromKeys(builtInFaults, { ...faultLimits, schema: { $ref: '#/definitions/limits' } }),
});

const commonClientFields = {
  node: text('The node on which the client runs.'),
  service: text(
    "NAME[:PORT] of the Service that the client calls. Incident reports use the client's operations as evidence for it.",
  ),
};
const exchangeFields = {
  keepAlive: withDefault(booleanField('Reuse connections.'), false),
  response: exactText('A text that the response must contain.'),
  service: commonClientFields.service,
};
/** The protocols that the probe can check without credentials. */
export const probeProtocols = ['amqp', 'grpc', 'mongodb', 'mysql', 'postgres', 'redis'] as const;
export const entriesMax = 8;
export const entryKinds = ['http', 'tcp'] as const;
/** The fields of one entry point of a built-in probe. */
export const entryFields = {
  http: {
    http: nonEmptyText('The URL for the built-in HTTP probe.'),
    ...requestFields,
    allowClientErrors: booleanField(
      'Accept 4xx statuses other than 408 and 429, unless the URL has responded with a lower status before.',
    ),
    followRedirects: withDefault(booleanField('Follow redirects within the application.'), false),
    ingress: booleanField(
      "Send requests through the ingress controller. Default: true if an Ingress has the URL's host.",
    ),
    ...exchangeFields,
  },
  tcp: {
    tcp: nonEmptyText('HOST:PORT for the built-in TCP probe.'),
    protocol: oneOf(probeProtocols, 'Check in this protocol that the server is serving.'),
    send: exactText('The text that a TCP probe sends.'),
    ...exchangeFields,
  },
};
const furtherEntries = list('Further entry points. An operation succeeds only if all entry points respond.', {
  ...section({ ...entryFields.http, ...entryFields.tcp }).schema('An entry point.'),
  oneOf: entryKinds.map((kind) => ({ required: [kind] })),
});
const probeFields = {
  also: { ...furtherEntries, schema: { ...furtherEntries.schema, maxItems: entriesMax - 1 } },
  rate: withDefault(
    orAuto(decimal('Requests per second. auto stays well below the measured capacity.', rateRange)),
    defaultRate,
  ),
  timeout: withDefault(
    orAuto(duration('The timeout of a request. auto follows the measured latency.')),
    1_000,
    '1s',
  ),
  ...commonClientFields,
};
const customClientFields = {
  files: list('Text files to mount in /client.'),
  operations: withDefault(
    booleanField('Set to false if the client prints no operations. Only its exit code is then checked.'),
    true,
  ),
  runsFor: duration('The client exits by itself after this time, and gets no SIGTERM.'),
  ...commonClientFields,
};
/** A client has exactly one of these fields, which determines its other fields. */
export const clientKinds = ['http', 'tcp', 'image', 'job'] as const;
export const clientFields = {
  http: { ...entryFields.http, ...probeFields },
  tcp: { ...entryFields.tcp, ...probeFields },
  image: {
    image: nonEmptyText('The image of your own client.'),
    command: textList("Replaces the image's entrypoint."),
    args: textList('The arguments of the command.'),
    env: dictionary('Environment variables.', optional({ type: 'string' }, stringOf)),
    ...customClientFields,
  },
  job: {
    job: unparsedField({
      type: ['string', 'object'],
      description: 'A Job or its file. Its pod is the client.',
    }),
    ...customClientFields,
  },
};
export const clientFormat = section({
  ...clientFields.http,
  ...clientFields.tcp,
  ...clientFields.image,
  ...clientFields.job,
});

/** The parser of `kubelab up --config` checks the unparsed fields. */
const nodeFormat = section(
  fromKeys(['zone', 'cpu', 'memory', 'labels', 'taints', 'extraMounts'], unparsedField()),
);
export const clusterFormat = section({
  ...fromKeys(
    [
      'apiVersion',
      'kind',
      'without',
      ...scalableKinds.map(({ configField }) => configField),
      ...optionFields,
    ],
    unparsedField(),
  ),
  nodes: unparsedField({ type: ['integer', 'array'], items: nodeFormat.schema('A node.') }),
  runtime: oneOf(['namespace']),
  timings: oneOf(timingsNames),
  proxyMode: oneOf(proxyModes),
  ipFamilies: oneOf(ipFamilyChoices),
  strict: booleanField("Use Kubernetes' timing. The top-level strict implies this."),
  endpointDelay: duration('Additional time until Services and Ingresses apply an endpoint change.', {
    minMs: 0,
  }),
});

export const storageFormat = section({
  default: oneOf(volumeTypes, 'For PVCs that name no StorageClass.'),
  classes: dictionary('By StorageClass name.', oneOf(volumeTypes)),
});

export const imageFormat = section({
  file: unparsedField({ type: 'string', description: 'Its path.' }),
  name: text('The name to give it.'),
});

export const suiteFormat = section({
  faults: optional(
    list('The faults to run. Default: the eight standard ones.', { enum: builtInFaults }).schema,
    parseFaults,
  ),
  target: text('A label selector for the pod to hit, such as role=primary.'),
  leader: optional(
    textOrList('A command that runs in each pod, and exits with 0 only in the leader.').schema,
    parseLeader,
  ),
  replicas: count('How many replicas to test at most. Default: 5.', {
    min: 1,
    max: 100,
  }),
  duration: duration('How long each fault lasts. The test holds it longer if necessary.', {
    minMs: 1_000,
  }),
  observation: duration('How long the application must stay up after it has recovered.', { minMs: 3_000 }),
});

export const testFormat = section({
  title: text('The name in reports.'),
  strict: withDefault(booleanField("Run in a strict cluster, which has Kubernetes' timing."), false),
  cluster: {
    schema: clusterFormat.schema('The temporary cluster, as for kubelab up --config.'),
    read: mapOf,
  },
  storage: nested('Whether volumes move between nodes (disk) or not (local). Default: disk.', storageFormat),
  images: list('Image archives or OCI layouts to load.', {
    anyOf: [{ type: 'string' }, imageFormat.schema('An image.')],
  }),
  namespace: withDefault(text('The namespace of the application and the client.'), 'default'),
  manifests: list('Files, folders, kustomizations, objects, or charts as { chart, values, set, release }.', {
    type: ['string', 'object'],
  }),
  upgradeFrom: list('The previous version, in the form of manifests. Adds the rows upgrade and rollback.', {
    type: ['string', 'object'],
  }),
  skipUnknownKinds: withDefault(booleanField('Skip and list the objects whose CRD is missing.'), false),
  skipPodlessWorkloads: withDefault(
    booleanField('Skip the rows of a custom resource in workload that owns no pod.'),
    false,
  ),
  setupTimeout: duration('The longest wait during the installation, without image pulls. Default: timeout.', {
    minMs: 5_000,
  }),
  workload: textOrList(
    'One or more of deployment/NAME, statefulset/NAME, daemonset/NAME, a custom resource as KIND/NAME, and a label selector.',
  ),
  probeTiers: oneOf(
    [true],
    'Tiers that the client does not reach are probed directly. This is always the case.',
  ),
  client: {
    schema: {
      ...clientFormat.schema('The client that runs during the faults.'),
      oneOf: clientKinds.map((kind) => ({ required: [kind] })),
    },
    read: mapOf,
  },
  expect: {
    schema: {
      ...expectFormat.schema('Upper limits for what the client sees, also by fault, workload or row.'),
      additionalProperties: { $ref: '#/definitions/limits' },
    },
    read: mapOf,
  },
  allowDowntime: textOrList('Errors are allowed while one of these workloads is down.'),
  suite: nested('Settings of the standard suite.', suiteFormat),
  timeout: withDefault(
    duration('The longest wait for the application, the client or a recovery.', { minMs: 5_000 }),
    180_000,
    '3m',
  ),
} satisfies Record<'title' | (typeof failoverFields)[number], unknown>);

function nonEmptyText(description: string): Field<string> {
  return { ...text(description), read: requireString };
}

function parsePercentage(node: YamlNode, name: string): number {
  const rawValue = node.is === 'scalar' ? String(node.value) : '';
  // Requires a percent sign except for 0, because a bare 1 could mean 1% or 100%.
  const rate = rawValue === '0' || rawValue.endsWith('%') ? parseRate(rawValue) : undefined;
  if (rate === undefined) throw errorAt(node, `${name} must be a percentage such as 0.5%`);
  return rate;
}

function parseFaults(_: YamlNode, name: string, suite: YamlMap): readonly BuiltInFault[] {
  const faults: BuiltInFault[] = [];
  for (const item of requireItems(suite, name, builtInFaults.length)) {
    const fault = builtInFaults.find((known) => known === toPlainValue(item));
    if (fault === undefined) throw errorAt(item, `the faults of the suite are ${builtInFaults.join(', ')}`);
    if (faults.includes(fault)) throw errorAt(item, `${fault} is listed twice`);
    faults.push(fault);
  }
  return faults;
}

function parseLeader(node: YamlNode, name: string, suite: YamlMap): readonly string[] {
  const commandArgs = (node.is === 'list' ? optionalItems(suite, name) : [node]).map((item) =>
    stringOf(item, name),
  );
  if (!commandArgs[0]?.trim())
    throw errorAt(node, 'leader must be a command that exits with 0 only in the leader');
  return node.is === 'list' ? commandArgs : ['sh', '-c', ...commandArgs];
}
