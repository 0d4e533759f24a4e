import {
  isKubeObject,
  type KubeObject,
  mergePatch,
  type Pod,
  parseYaml,
  podKind,
  serviceKind,
} from '@kubelab/api';
import { parseLabels, splitKeyValue } from '../arguments.js';
import { followContainer, terminationOf, waitForContainer } from '../attachment.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { streamFlags } from '../pods.js';
import { type Session, type Verb, writeFlags } from '../session.js';

export const run: Verb = {
  name: 'run',
  usage: 'NAME --image=IMAGE [-it] [--rm] [--command] [-- ARGUMENT...]',
  flags: [
    '--image=IMAGE',
    '--port=PORT',
    '--env=KEY=VALUE',
    '-l, --labels=KEY=VALUE,...',
    '--restart=Always|OnFailure|Never',
    '--image-pull-policy=POLICY',
    '--command',
    '--expose',
    '--annotations=KEY=VALUE',
    '--privileged',
    '--overrides=JSON',
    ...streamFlags,
    '--attach',
    '--rm',
    '-q, --quiet',
    '--pod-running-timeout=DURATION',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const pod = applyOverrides(podFromFlags(session), args.text('overrides'));
    const shouldAttach = args.isEnabled('attach', args.isEnabled('stdin'));
    if (args.isEnabled('tty') && !args.isEnabled('stdin'))
      throw session.usageError('-i/--stdin is required for containers with -t/--tty=true');
    if (args.isEnabled('expose')) return createPodAndService(session, pod);
    if (args.isEnabled('rm') && !shouldAttach)
      throw session.usageError('--rm should only be used for attached containers');
    if (!shouldAttach) return session.create(podKind, pod);
    if (session.dryRun !== 'none')
      throw session.usageError(
        "--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)",
      );
    const podClient = session.client.for<Pod>(podKind);
    const createdPod = await podClient.create({
      ...pod,
      metadata: { ...pod.metadata, namespace: session.namespace },
    });
    try {
      await followPod(session, createdPod);
    } finally {
      if (args.isEnabled('rm')) await podClient.delete(createdPod.metadata);
      if (args.isEnabled('rm') && !args.isEnabled('quiet'))
        session.print(`pod "${createdPod.metadata.name}" deleted from ${session.namespace} namespace`);
    }
  },
};

async function createPodAndService(session: Session, pod: KubeObject): Promise<void> {
  const { args } = session;
  const port = args.integer('port');
  if (port === undefined) throw session.usageError('--port must be set when exposing a service');
  if (args.isEnabled('attach', args.isEnabled('stdin')) || args.isEnabled('rm'))
    throw new UnsupportedUsageError('--expose for an attached pod');
  const { name, labels: selector } = podFromFlags(session).metadata;
  // kubectl creates the pod first, but reports it last.
  const createdPod = await session.write('POST', session.withNamespace(podKind, pod));
  await session.create(serviceKind, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, labels: parseLabels(args.text('labels')) },
    spec: { selector, ports: [{ port, protocol: 'TCP', targetPort: port }] },
    status: { loadBalancer: {} },
  });
  if (args.text('output') === 'yaml') session.print('---');
  session.report(createdPod, 'created');
}

function applyOverrides(pod: KubeObject, overrides: string | undefined): KubeObject {
  const result = overrides === undefined ? pod : mergePatch(pod, parseYaml(overrides));
  if (!isKubeObject(result)) throw new KubectlError('Invalid JSON Patch');
  const { spec }: Pod = result;
  if (!Array.isArray(spec?.containers))
    throw new UnsupportedUsageError('--overrides that remove the containers');
  return {
    ...result,
    spec: { ...spec, containers: spec.containers.map((container) => ({ resources: {}, ...container })) },
  };
}

function podFromFlags(session: Session) {
  const { args } = session;
  if (args.positionals.length === 0) throw session.usageError('NAME is required for run');
  if (!/^(Always|OnFailure|Never)$/.test(args.text('restart') ?? 'Always'))
    throw session.usageError(`invalid restart policy: ${args.text('restart')}`);
  if (!/^(Always|IfNotPresent|Never)$/.test(args.text('image-pull-policy') ?? 'Always'))
    throw session.usageError(`invalid image pull policy: ${args.text('image-pull-policy')}`);
  if (/[^\w./:@[\]-]|^[^./:]*[A-Z][^/]*$/.test(args.required('image')))
    throw new KubectlError(`Invalid image name "${args.text('image')}": invalid reference format`);
  const [name = '', ...containerArgs] = [...args.positionals, ...args.command];
  const port = args.integer('port');
  const env = args.allValues('env').map((pair) => splitKeyValue(pair, 'env'));
  const annotations = args.allValues('annotations').map((pair) => splitKeyValue(pair, 'annotation'));
  const container = {
    name,
    image: args.required('image'),
    imagePullPolicy: args.text('image-pull-policy'),
    [args.isEnabled('command') ? 'command' : 'args']: containerArgs.length > 0 ? containerArgs : undefined,
    env: env.length > 0 ? env.map(([key, value]) => ({ name: key, value: value || undefined })) : undefined,
    ports: port === undefined ? undefined : [{ containerPort: port }],
    resources: {},
    securityContext: args.isEnabled('privileged') ? { privileged: true } : undefined,
    stdin: args.isEnabled('stdin') || undefined,
    stdinOnce: args.isEnabled('stdin') || undefined,
    tty: args.isEnabled('tty') || undefined,
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      labels: parseLabels(args.text('labels')) ?? { run: name },
      ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
    },
    spec: {
      containers: [container],
      dnsPolicy: 'ClusterFirst',
      restartPolicy: args.text('restart') ?? 'Always',
    },
    status: {},
  };
}

/**
 * Attaches to the new pod or streams its log. With `--restart=Never`, also waits for the container to exit,
 * and fails with its exit code if that is not 0.
 */
async function followPod(session: Session, pod: Pod): Promise<void> {
  const name = pod.spec?.containers[0]?.name ?? '';
  await followContainer(session, pod, name);
  if (pod.spec?.restartPolicy !== 'Never') return;
  const status = await waitForContainer(
    session,
    pod,
    { name, timeoutMs: Number.POSITIVE_INFINITY },
    terminationOf,
  );
  const { exitCode = 0, reason } = terminationOf(status) ?? {};
  if (exitCode !== 0)
    throw new KubectlError(`pod ${session.namespace}/${pod.metadata.name} terminated (${reason})`, {
      prefix: '',
      exitCode,
    });
}
