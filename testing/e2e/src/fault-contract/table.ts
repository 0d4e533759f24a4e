// The fault contract: for each node or pod fault, what a TCP client and the Kubernetes API must observe. The
// tests and the table in docs/faults/nodes-and-pods.md are generated from this file.

const outcomeTexts = {
  works: 'works',
  open: 'stays open',
  silent: 'no response',
  hangs: 'hangs',
  accepted: 'connects, then hangs',
  timeout: '`ETIMEDOUT`',
  refused: '`ECONNREFUSED`',
  unreachable: '`EHOSTUNREACH`',
  closed: 'closed',
  reset: '`ECONNRESET`',
} as const;

export type Outcome = keyof typeof outcomeTexts;

/** The effect that a client observes on its connections to the affected server. */
export interface ConnectionOutcomes {
  /** A connection that is opened during the fault. */
  readonly fresh: Outcome;
  /** An established connection that keeps sending data. */
  readonly busy: Outcome;
  /** An established connection that sends only TCP keepalives. */
  readonly idle: Outcome;
  /** The busy connection after the fault is healed, if the connection was still open. */
  readonly healed?: Outcome;
}

const apiTexts = {
  nodeLost: 'node `NotReady` after the heartbeat timeout',
  nodeDown: 'node `NotReady` within seconds',
  notReady: 'pod not ready',
  restarted: 'exit code 137, one more restart',
  unchanged: 'no change',
} as const;

/**
 * The same failure on plain Linux hosts: what the router between them does, and what happens to the server.
 */
export interface HostFailure {
  readonly router?: 'dropsAll' | 'dropsReplies' | 'dropsSome' | 'resets' | 'hasNoRoute';
  readonly server?: 'SIGKILL' | 'SIGSTOP';
  readonly reboots?: boolean;
}

export interface ContractRow {
  /** The test case's name, which is also the name of its server pod. */
  readonly name: string;
  /** The arguments of `chaos inject`. The server is POD on NODE, and the client is the pod CLIENT. */
  readonly command: string;
  readonly linuxEquivalent: HostFailure;
  readonly expectedOutcomes: ConnectionOutcomes;
  readonly api: keyof typeof apiTexts;
  /** The types of readiness probes that detect the fault. */
  readonly failingProbes?: readonly ('httpGet' | 'grpc' | 'tcpSocket' | 'exec')[];
  /** The fault also affects the node's kube-proxy, which may serve other nodes too. */
  readonly affectsKubeProxy?: boolean;
}

const disconnectedOutcomes: ConnectionOutcomes = {
  fresh: 'silent',
  busy: 'hangs',
  idle: 'timeout',
  healed: 'works',
};
const frozenOutcomes: ConnectionOutcomes = {
  fresh: 'accepted',
  busy: 'hangs',
  idle: 'open',
  healed: 'works',
};
const workingOutcomes: ConnectionOutcomes = { fresh: 'works', busy: 'works', idle: 'open', healed: 'works' };

export const faultContract: readonly ContractRow[] = [
  {
    name: 'power-off',
    command: 'power-off NODE',
    linuxEquivalent: { router: 'dropsAll', server: 'SIGKILL', reboots: true },
    expectedOutcomes: { ...disconnectedOutcomes, healed: 'reset' },
    api: 'nodeLost',
  },
  {
    name: 'isolate-node',
    command: 'isolate NODE',
    linuxEquivalent: { router: 'dropsAll' },
    expectedOutcomes: disconnectedOutcomes,
    api: 'nodeLost',
  },
  {
    name: 'partition',
    command: 'partition NODE / node-1,apiserver --whole-node',
    linuxEquivalent: { router: 'dropsAll' },
    expectedOutcomes: disconnectedOutcomes,
    api: 'nodeLost',
  },
  {
    name: 'one-way',
    command: 'partition NODE / node-1 --whole-node --one-way',
    linuxEquivalent: { router: 'dropsReplies' },
    expectedOutcomes: disconnectedOutcomes,
    api: 'unchanged',
  },
  {
    name: 'pause-node',
    command: 'pause NODE --whole-node',
    linuxEquivalent: { server: 'SIGSTOP' },
    expectedOutcomes: frozenOutcomes,
    api: 'nodeLost',
    affectsKubeProxy: true,
  },
  {
    name: 'kill-node',
    command: 'kill NODE --whole-node',
    linuxEquivalent: { server: 'SIGKILL', router: 'hasNoRoute' },
    expectedOutcomes: { fresh: 'unreachable', busy: 'closed', idle: 'closed' },
    api: 'nodeDown',
    affectsKubeProxy: true,
  },
  {
    name: 'pause-pod',
    command: 'pause pod/POD',
    linuxEquivalent: { server: 'SIGSTOP' },
    expectedOutcomes: frozenOutcomes,
    api: 'notReady',
    failingProbes: ['httpGet', 'grpc', 'exec'],
  },
  {
    name: 'kill-pod',
    command: 'kill pod/POD',
    linuxEquivalent: { server: 'SIGKILL' },
    expectedOutcomes: { fresh: 'refused', busy: 'closed', idle: 'closed' },
    api: 'restarted',
  },
  {
    name: 'isolate-pod',
    command: 'isolate pod/POD',
    linuxEquivalent: { router: 'dropsAll' },
    expectedOutcomes: disconnectedOutcomes,
    api: 'notReady',
    failingProbes: ['httpGet', 'grpc', 'tcpSocket'],
  },
  {
    name: 'from-api',
    command: 'isolate pod/POD --from api',
    linuxEquivalent: {},
    expectedOutcomes: workingOutcomes,
    api: 'unchanged',
  },
  {
    name: 'pod-partition',
    command: 'pod-partition POD CLIENT',
    linuxEquivalent: { router: 'dropsAll' },
    expectedOutcomes: disconnectedOutcomes,
    api: 'unchanged',
  },
  {
    name: 'loss',
    command: 'pod-link POD CLIENT --loss 2%',
    linuxEquivalent: { router: 'dropsSome' },
    expectedOutcomes: workingOutcomes,
    api: 'unchanged',
  },
  {
    name: 'reset',
    command: 'pod-link POD CLIENT --reset',
    linuxEquivalent: { router: 'resets' },
    expectedOutcomes: { fresh: 'reset', busy: 'reset', idle: 'open' },
    api: 'unchanged',
  },
];

export const isNodeFault = ({ command }: ContractRow): boolean => command.includes('NODE');

export function commandOf(
  { command }: ContractRow,
  { node, pod }: Readonly<Record<'node' | 'pod', string>>,
): string {
  return command.replace('NODE', node).replace('POD', pod).replace('CLIENT', 'client');
}

function apiTextOf({ api, failingProbes }: ContractRow): string {
  if (failingProbes === undefined) return apiTexts[api];
  const types = failingProbes.map((type) => `\`${type}\``);
  return `${apiTexts[api]}, if its readiness probe is ${types.slice(0, -1).join(', ')} or ${types.at(-1)}`;
}

/** Replaces the table in the text of docs/faults/nodes-and-pods.md. */
export function replaceContractTable(markdown: string): string {
  const headings = [
    '`chaos inject`',
    'New connection',
    'Busy connection',
    'Idle, with keepalives',
    'Busy, after healing',
    'API',
  ];
  const rows = faultContract.map((row) => {
    const { fresh, busy, idle, healed } = row.expectedOutcomes;
    const outcomes = [fresh, busy, idle, healed].map((outcome) => (outcome ? outcomeTexts[outcome] : '-'));
    return [`\`${commandOf(row, { node: 'node-2', pod: 'db-0' })}\``, ...outcomes, apiTextOf(row)];
  });
  const table = [headings, headings.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |\n`)
    .join('');
  return markdown.replace(/^\| `chaos inject` \|.*\n(\|.*\n)*/m, table);
}
