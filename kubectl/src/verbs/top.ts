import { isObject, type Node, nodeKind, quantityValue } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { createTableFormatter } from '../printers.js';
import type { Session, Verb } from '../session.js';
import { reportNoResources } from '../targets.js';

type Usage = Readonly<Partial<Record<'cpu' | 'memory', string>>>;

/** NodeMetrics or PodMetrics of metrics.k8s.io. */
interface Metrics {
  readonly metadata: { readonly name: string; readonly namespace?: string };
  readonly usage?: Usage;
  readonly containers?: readonly { readonly name: string; readonly usage: Usage }[];
}

interface Row {
  readonly cells: readonly string[];
  readonly cpu: number;
  readonly memory: number;
}

const flags = ['-l, --selector=SELECTOR', '--sort-by=cpu|memory', '--no-headers'];
const cpuText = (cores: number) => `${Math.ceil(Math.round(cores * 1e9) / 1e6)}m`;
const memoryText = (bytes: number) => `${Math.floor(bytes / 2 ** 20)}Mi`;

export const topNode: Verb = {
  name: 'top node|nodes|no',
  usage: '[NAME]',
  flags,
  async run(session) {
    const { args } = session;
    const metrics = await readMetrics(session, 'nodes');
    const fieldSelector = args.positionals[0] && `metadata.name=${args.positionals[0]}`;
    const { items } = await session.client
      .for<Node>(nodeKind)
      .list({ labelSelector: args.text('selector'), fieldSelector });
    const rows = items.map(({ metadata: { name }, status }) => {
      const usage = metrics.find(({ metadata }) => metadata.name === name)?.usage;
      const sum = sumUsage([usage ?? {}]);
      const formatPercent = (resource: keyof Usage) =>
        `${Math.floor((100 * sum[resource]) / quantityValue(status?.allocatable?.[resource]))}%`;
      const cells = [cpuText(sum.cpu), formatPercent('cpu'), memoryText(sum.memory), formatPercent('memory')];
      return { ...sum, cells: [name, ...(usage === undefined ? cells.fill('<unknown>') : cells)] };
    });
    printTable(session, ['NAME', 'CPU(cores)', 'CPU(%)', 'MEMORY(bytes)', 'MEMORY(%)'], rows);
  },
};

export const topPod: Verb = {
  name: 'top pod|pods|po',
  usage: '[NAME]',
  flags: [...flags, '-A, --all-namespaces', '--containers'],
  async run(session) {
    const { args } = session;
    const namespace = args.isEnabled('all-namespaces') ? undefined : session.namespace;
    const metrics = await readMetrics(
      session,
      namespace === undefined ? 'pods' : `namespaces/${encodeURIComponent(namespace)}/pods`,
    );
    if (metrics.length === 0) return reportNoResources(session);
    const firstColumn = namespace === undefined ? 0 : 1;
    const rows = metrics.flatMap(({ metadata, containers = [] }) => {
      const buildRow = (names: readonly string[], usages: readonly Usage[]) => {
        const sum = sumUsage(usages);
        return {
          ...sum,
          cells: [
            metadata.namespace ?? '',
            metadata.name,
            ...names,
            cpuText(sum.cpu),
            memoryText(sum.memory),
          ].slice(firstColumn),
        };
      };
      return args.isEnabled('containers')
        ? containers.map(({ name, usage }) => buildRow([name], [usage]))
        : buildRow(
            [],
            containers.map(({ usage }) => usage),
          );
    });
    printTable(
      session,
      [
        'NAMESPACE',
        ...(args.isEnabled('containers') ? ['POD'] : []),
        'NAME',
        'CPU(cores)',
        'MEMORY(bytes)',
      ].slice(firstColumn),
      rows,
    );
  },
};

async function readMetrics(session: Session, collection: string): Promise<Metrics[]> {
  const { args } = session;
  if (args.positionals.length > 1) throw new KubectlError('top takes at most one name');
  if (args.positionals.length > 0 && args.text('selector'))
    throw new KubectlError('only one of NAME or selector can be provided');
  const path = [
    '/apis/metrics.k8s.io/v1beta1',
    collection,
    ...session.args.positionals.slice(0, 1).map(encodeURIComponent),
  ].join('/');
  const response = await session.send({
    method: 'GET',
    path,
    query: { labelSelector: session.args.text('selector') },
  });
  const items: unknown[] = isObject(response) && Array.isArray(response.items) ? response.items : [response];
  return items.filter((item): item is Metrics => isObject(item) && isObject(item.metadata));
}

function sumUsage(usages: readonly Usage[]) {
  const sum = (resource: keyof Usage) =>
    usages.reduce((amount, usage) => amount + quantityValue(usage[resource]), 0);
  return { cpu: sum('cpu'), memory: sum('memory') };
}

function printTable(session: Session, titles: readonly string[], rows: readonly Row[]): void {
  const sortKey = session.args.text('sort-by');
  if (sortKey !== undefined && sortKey !== 'cpu' && sortKey !== 'memory')
    throw new KubectlError('--sort-by accepts only cpu or memory');
  const sortedRows = sortKey === undefined ? rows : rows.toSorted((a, b) => b[sortKey] - a[sortKey]);
  const cells = sortedRows.map((row) => [...row.cells]);
  for (const line of createTableFormatter(session.args)([...titles], cells)) session.print(line);
}
