import { ApiError, type Pod, podKind } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { containerFlag, podPath, resolvePods, selectContainer } from '../pods.js';
import type { Session, Verb } from '../session.js';
import { reportNoResources } from '../targets.js';

/** With a selector, kubectl prints only the last lines of each pod. */
const selectorTailLines = 10;
const encoder = new TextEncoder();

export const logs: Verb = {
  name: 'logs',
  usage: '(POD | TYPE/NAME | -l SELECTOR) [-c CONTAINER] [-f]',
  flags: [
    containerFlag,
    '-f, --follow',
    '-p, --previous',
    '--tail=LINES',
    '--since=DURATION',
    '--timestamps',
    '-l, --selector=SELECTOR',
    '--all-containers',
    '--prefix',
    '--all-pods',
    '--since-time=TIME',
    '--limit-bytes=COUNT',
  ],
  async run(session) {
    const { args } = session;
    const containerArgument = args.positionals[1];
    if (args.positionals.length > 2) throw new KubectlError('logs takes a pod, and at most one container');
    if (args.isEnabled('all-containers') && (containerArgument ?? args.text('container')))
      throw new KubectlError(
        `--all-containers=true should not be specified with container name ${containerArgument ?? args.text('container')}`,
      );
    if (containerArgument && args.text('container'))
      throw new KubectlError('only one of -c or an inline [CONTAINER] arg is allowed');
    if ((args.durationMs('since') ?? 0) < 0) throw new KubectlError('--since must be greater than 0');
    if ((args.integer('tail') ?? 0) < -1)
      throw new KubectlError('--tail must be greater than or equal to -1');
    if (args.text('since') && args.text('since-time'))
      throw new KubectlError('at most one of `sinceTime` or `sinceSeconds` may be specified');
    const sources = (await selectPods(session)).flatMap((pod) =>
      selectContainers(session, pod).map((container) => ({ pod, container })),
    );
    const tail = args.integer('tail') ?? (args.text('selector') === undefined ? -1 : selectorTailLines);
    const sinceMs = args.durationMs('since');
    const booleanParam = (name: string) => (args.isEnabled(name) ? 'true' : undefined);
    const query = {
      follow: booleanParam('follow'),
      previous: booleanParam('previous'),
      timestamps: booleanParam('timestamps'),
      tailLines: tail < 0 ? undefined : String(tail),
      sinceTime: args.text('since-time'),
      limitBytes: args.integer('limit-bytes') ? args.text('limit-bytes') : undefined,
      sinceSeconds: sinceMs ? String(Math.round(sinceMs / 1_000)) : undefined,
    };
    const { write } = session.context.terminal;
    const printLog = async ({ pod, container }: (typeof sources)[number]) => {
      const request = { method: 'GET', path: podPath(pod, 'log'), query: { ...query, container } } as const;
      const prefix =
        args.isEnabled('prefix') || args.isEnabled('all-pods')
          ? `[pod/${pod.metadata.name}/${container}] `
          : '';
      if (sources.length === 1 && prefix === '')
        for await (const bytes of session.streamChunks(request)) write(bytes);
      else for await (const line of session.streamLines(request)) write(encoder.encode(prefix + line));
    };
    if (args.isEnabled('follow')) await Promise.all(sources.map(printLog));
    else for (const source of sources) await printLog(source);
  },
};

async function selectPods(session: Session): Promise<Pod[]> {
  const { args, namespace } = session;
  const labelSelector = args.text('selector');
  if (labelSelector === undefined) {
    const [firstPod, ...otherPods] = await resolvePods(session, args.positionals[0]).catch(
      (error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 404) throw error;
        throw new KubectlError(`error from server (NotFound): ${error.message} in namespace "${namespace}"`);
      },
    );
    if (args.isEnabled('all-pods')) return [firstPod, ...otherPods];
    if (otherPods.length > 0)
      session.warn(`Found ${otherPods.length + 1} pods, using pod/${firstPod.metadata.name}`);
    return [firstPod];
  }
  if (args.positionals.length > 0) throw session.usageError('only a selector (-l) or a POD name is allowed');
  const { items } = await session.client.for<Pod>(podKind).list({ namespace, labelSelector });
  if (items.length === 0) reportNoResources(session);
  return items;
}

function selectContainers(session: Session, pod: Pod): string[] {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = pod.spec ?? {};
  const containerNames = [...initContainers, ...containers, ...ephemeralContainers].map(({ name }) => name);
  if (session.args.isEnabled('all-containers')) return containerNames;
  const selectedName = session.args.positionals[1] ?? selectContainer(session, pod);
  if (!containerNames.includes(selectedName))
    throw new KubectlError(`container ${selectedName} is not valid for pod ${pod.metadata.name}`);
  return [selectedName];
}
