import { createHash } from 'node:crypto';
import { type Container, deepClone, goJson, nodeKind, type Pod, type PodSpec, podKind } from '@kubelab/api';
import { parseLabels } from '../arguments.js';
import { followContainer } from '../attachment.js';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { containerFlag, podPath, streamFlags } from '../pods.js';
import type { Session, Verb } from '../session.js';
import { readSelectedObjects } from '../targets.js';

const suffixAlphabet = 'bcdfghjklmnpqrstvwxz2456789';
const securityContextByProfile = new Map<string, Container['securityContext']>([
  ['legacy', undefined],
  ['general', { capabilities: { add: ['SYS_PTRACE'] } }],
  ['netadmin', { capabilities: { add: ['NET_ADMIN', 'NET_RAW'] } }],
  ['sysadmin', { privileged: true }],
]);

/** The pod, and the name of the container to attach to. The name is empty if there is no debug container. */
type DebugTarget = readonly [Pod, string];

export const debug: Verb = {
  name: 'debug',
  usage: '(POD | node/NAME) --image=IMAGE [-it] [--copy-to=NAME] [-- COMMAND...]',
  flags: [
    '--image=IMAGE',
    containerFlag,
    ...streamFlags,
    '--attach',
    '--target=CONTAINER',
    '--copy-to=NAME',
    '--set-image=CONTAINER=IMAGE,...',
    '--share-processes',
    '--profile=general|netadmin|sysadmin',
  ],
  fieldManager: 'kubectl',
  async run(session) {
    const { args } = session;
    validateFlags(session);
    const [selectedObject] = await readSelectedObjects(session, {
      objectArgs: args.positionals.map((word) => (word.includes('/') ? word : `pod/${word}`)),
    });
    if (selectedObject === undefined) return;
    const { kind, object } = selectedObject;
    if (kind !== podKind && (kind !== nodeKind || args.text('copy-to') || args.text('target')))
      throw new UnsupportedUsageError(`to debug a ${kind.kind} in this way`);
    const startPodDebugging = args.text('copy-to') ? createPodCopy : addEphemeralContainer;
    const [pod, name] = await (kind === podKind
      ? startPodDebugging(session, object)
      : createNodeDebugPod(session, object.metadata.name));
    if (args.isEnabled('attach', args.isEnabled('stdin')) && name !== '')
      await followContainer(session, pod, name);
  },
};

function validateFlags(session: Session): void {
  const { args } = session;
  const [copyName, target, profile = 'legacy'] = ['copy-to', 'target', 'profile'].map((flag) =>
    args.text(flag),
  );
  if (args.positionals.length !== 1) throw new UnsupportedUsageError('debug without exactly one pod or node');
  if (!securityContextByProfile.has(profile)) throw new UnsupportedUsageError(`--profile=${profile}`);
  if (!copyName && args.text('set-image'))
    throw new KubectlError('--set-image may only be used with --copy-to.');
  if (!copyName && !args.text('image'))
    throw new KubectlError('you must specify --image when not using --copy-to.');
  if (copyName && target)
    throw new KubectlError('--target is incompatible with --copy-to. Use --share-processes instead.');
  if (target)
    session.print(
      `Targeting container "${target}". If you don't see processes from this container it may be because the container runtime doesn't support this feature.`,
    );
  if (args.isEnabled('tty') && !args.isEnabled('stdin'))
    throw new KubectlError('-i/--stdin is required for containers with -t/--tty=true');
  if (profile === 'legacy')
    session.warn(
      '--profile=legacy is deprecated and will be removed in the future. It is recommended to explicitly specify a profile, for example "--profile=general".',
    );
}

/**
 * Returns five characters for a generated name. kubectl picks them at random; this function derives them from
 * the clock.
 */
function generateNameSuffix({ context }: Session): string {
  const bytes = createHash('sha256').update(String(context.clock.nowMs())).digest();
  return Array.from(bytes.subarray(0, 5), (byte) => suffixAlphabet[byte % suffixAlphabet.length]).join('');
}

function chooseContainerName(session: Session): string {
  const name = session.args.text('container') ?? `debugger-${generateNameSuffix(session)}`;
  if (!session.args.text('container')) session.print(`Defaulting debug container name to ${name}.`);
  return name;
}

function buildDebugContainer({ args }: Session, baseContainer: Container): Container {
  const privileges = securityContextByProfile.get(args.text('profile') ?? 'legacy');
  return {
    ...baseContainer,
    image: args.text('image') ?? baseContainer.image ?? args.required('image'),
    ...(args.command.length > 0 && { command: args.command, args: [] }),
    stdin: args.isEnabled('stdin'),
    tty: args.isEnabled('tty'),
    ...(privileges && { securityContext: { ...baseContainer.securityContext, ...privileges } }),
  };
}

async function addEphemeralContainer(session: Session, pod: Pod): Promise<DebugTarget> {
  const name = chooseContainerName(session);
  const container = {
    ...buildDebugContainer(session, { name }),
    targetContainerName: session.args.text('target'),
  };
  const containerOrder = [...(pod.spec?.ephemeralContainers ?? []), container].map((entry) => ({
    name: entry.name,
  }));
  await session.send({
    method: 'PATCH',
    path: podPath(pod, 'ephemeralcontainers'),
    headers: { 'content-type': 'application/strategic-merge-patch+json' },
    body: Buffer.from(
      goJson({
        spec: { '$setElementOrder/ephemeralContainers': containerOrder, ephemeralContainers: [container] },
      }),
    ),
  });
  return [pod, name];
}

async function createPodCopy(session: Session, pod: Pod): Promise<DebugTarget> {
  const { args } = session;
  const {
    nodeName: _node,
    ephemeralContainers: _ephemeral,
    ...spec
  }: PodSpec = deepClone(pod.spec ?? { containers: [] });
  const imageOverrides = new Map(
    Object.entries(parseLabels(args.list('set-image').join() || undefined) ?? {}),
  );
  const onlySetsImages = imageOverrides.size > 0 && !args.text('image') && !args.text('container');
  // Without a container to debug, kubectl applies no profile, and the copy keeps the pod's labels.
  const isLegacy = onlySetsImages || (args.text('profile') ?? 'legacy') === 'legacy';
  const clearedProbes = { livenessProbe: undefined, readinessProbe: undefined, startupProbe: undefined };
  for (const container of spec.containers)
    Object.assign(container, isLegacy || clearedProbes, {
      image: imageOverrides.get(container.name) ?? imageOverrides.get('*') ?? container.image,
    });
  const name = onlySetsImages ? '' : chooseContainerName(session);
  const existingContainer = spec.containers.find((container) => container.name === name);
  if (existingContainer) Object.assign(existingContainer, buildDebugContainer(session, existingContainer));
  else if (name !== '') spec.containers.push(buildDebugContainer(session, { name }));
  if (args.text('share-processes')) spec.shareProcessNamespace = args.isEnabled('share-processes');
  else if (!isLegacy) spec.shareProcessNamespace ??= true;
  const metadata = {
    name: args.required('copy-to'),
    labels: onlySetsImages ? pod.metadata.labels : undefined,
    annotations: isLegacy ? pod.metadata.annotations : undefined,
  };
  return [await createPod(session, metadata, spec), name];
}

async function createNodeDebugPod(session: Session, nodeName: string): Promise<DebugTarget> {
  const [name = 'debugger', profile] = [session.args.text('container'), session.args.text('profile')];
  const podName = `node-debugger-${nodeName}-${generateNameSuffix(session)}`;
  session.print(`Creating debugging pod ${podName} with container ${name} on node ${nodeName}.`);
  const volumes = profile === 'netadmin' ? [] : [{ name: 'host-root', hostPath: { path: '/' } }];
  const container = buildDebugContainer(session, {
    name,
    volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: '/host' })),
  });
  if (profile === 'general') delete container.securityContext;
  const pod = await createPod(
    session,
    { name: podName, labels: { 'app.kubernetes.io/managed-by': 'kubectl-debug' } },
    {
      nodeName,
      containers: [container],
      volumes,
      hostIPC: true,
      hostNetwork: true,
      hostPID: true,
      restartPolicy: 'Never',
      tolerations: [{ operator: 'Exists' }],
    },
  );
  return [pod, name];
}

function createPod({ client, namespace }: Session, metadata: Pod['metadata'], spec: PodSpec): Promise<Pod> {
  return client
    .for<Pod>(podKind)
    .create({ apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, namespace }, spec });
}
