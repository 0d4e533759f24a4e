import { ApiError, type Pod, podKind } from '@kubelab/api';
import { keyAndValue, labelsOf } from '../arguments.js';
import { KubectlError } from '../contract.js';
import { connectTo, podPath, streamFlags } from '../pods.js';
import { type Session, type Verb, writeFlags } from '../session.js';
import { until } from '../until.js';

const startTimeoutMs = 60_000;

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
    ...streamFlags,
    '--attach',
    '--rm',
    '-q, --quiet',
    '--pod-running-timeout=DURATION',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const pod = podOf(session);
    const attaches = args.has('attach', args.has('stdin'));
    if (args.has('tty') && !args.has('stdin'))
      throw session.usageError('-i/--stdin is required for containers with -t/--tty=true');
    if (args.has('rm') && !attaches)
      throw session.usageError('--rm should only be used for attached containers');
    if (!attaches) return session.create(podKind, pod);
    if (session.dryRun !== 'none')
      throw session.usageError(
        "--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)",
      );
    const pods = session.client.for<Pod>(podKind);
    const created = await pods.create({
      ...pod,
      metadata: { ...pod.metadata, namespace: session.namespace },
    });
    try {
      await followPod(session, created);
    } finally {
      if (args.has('rm')) await pods.delete(created.metadata);
      if (args.has('rm') && !args.has('quiet'))
        session.print(`pod "${created.metadata.name}" deleted from ${session.namespace} namespace`);
    }
  },
};

function podOf(session: Session) {
  const { args } = session;
  if (args.words.length === 0) throw session.usageError('NAME is required for run');
  if (!/^(Always|OnFailure|Never)$/.test(args.text('restart') ?? 'Always'))
    throw session.usageError(`invalid restart policy: ${args.text('restart')}`);
  if (!/^(Always|IfNotPresent|Never)$/.test(args.text('image-pull-policy') ?? 'Always'))
    throw session.usageError(`invalid image pull policy: ${args.text('image-pull-policy')}`);
  if (/[^\w./:@[\]-]|^[^./:]*[A-Z][^/]*$/.test(args.required('image')))
    throw new KubectlError(`Invalid image name "${args.text('image')}": invalid reference format`);
  const [name = '', ...words] = [...args.words, ...args.command];
  const port = args.integer('port');
  const env = args.all('env').map((pair) => keyAndValue(pair, 'env'));
  const container = {
    name,
    image: args.required('image'),
    imagePullPolicy: args.text('image-pull-policy'),
    [args.has('command') ? 'command' : 'args']: words.length > 0 ? words : undefined,
    env: env.length > 0 ? env.map(([key, value]) => ({ name: key, value: value || undefined })) : undefined,
    ports: port === undefined ? undefined : [{ containerPort: port }],
    resources: {},
    stdin: args.has('stdin') || undefined,
    stdinOnce: args.has('stdin') || undefined,
    tty: args.has('tty') || undefined,
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: labelsOf(args.text('labels')) ?? { run: name } },
    spec: {
      containers: [container],
      dnsPolicy: 'ClusterFirst',
      restartPolicy: args.text('restart') ?? 'Always',
    },
    status: {},
  };
}

/**
 * Attaches to the pod, or prints its log if it has ended or gets no input. With `--restart=Never`, waits for
 * its exit code.
 */
async function followPod(session: Session, pod: Pod): Promise<void> {
  const { args, context } = session;
  let state = pod.status?.containerStatuses?.[0];
  const waitFor = async (timeoutMs: number, holds: () => unknown) => {
    const reached = await until(
      session,
      { kind: podKind, object: pod },
      context.clock.monotonicMs() + timeoutMs,
      (now) => {
        if (now === undefined) throw new KubectlError(`pods "${pod.metadata.name}" not found`);
        state = now.status?.containerStatuses?.[0];
        return Boolean(holds());
      },
    );
    if (!reached) throw new KubectlError('timed out waiting for the condition');
  };
  const ended = () => state?.state?.terminated ?? state?.lastState?.terminated;
  await waitFor(
    args.durationMs('pod-running-timeout') ?? startTimeoutMs,
    () => state?.state?.running ?? ended(),
  );
  const printLog = async () => {
    for await (const bytes of session.chunks({
      method: 'GET',
      path: podPath(pod, 'log'),
      query: { follow: 'true' },
    }))
      context.terminal.write(bytes);
  };
  // Without input, the log is better than attaching: it has the output from the start.
  if (ended() !== undefined || !args.has('stdin')) await printLog();
  else {
    if (!args.has('quiet')) session.warn("If you don't see a command prompt, try pressing enter.");
    await connectTo(session, pod, []).catch((error: unknown) => {
      if (!(error instanceof ApiError || error instanceof KubectlError)) throw error;
      session.warn(
        `warning: couldn't attach to pod/${pod.metadata.name}, falling back to streaming logs: ${error.message}`,
      );
      return printLog();
    });
  }
  if (pod.spec?.restartPolicy !== 'Never') return;
  await waitFor(Number.POSITIVE_INFINITY, ended);
  const { exitCode = 0, reason } = ended() ?? {};
  if (exitCode !== 0)
    throw new KubectlError(`pod ${session.namespace}/${pod.metadata.name} terminated (${reason})`, {
      prefix: '',
      exitCode,
    });
}
