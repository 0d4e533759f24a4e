import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { StepKind } from '@kubelab/telemetry';
import { pluralize } from '@kubelab/world/helpers';
import type { Assessment } from '../inference/assessment.js';
import type { IncidentGraph } from '../inference/graph.js';
import { type Event, is, isAbout, roleOf } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { componentKindOf, isComponentKind, machineNameOf, nameOf } from '../model/names.js';
import { listText } from './phrases.js';
import { eventText } from './steps.js';

/** The verbs of kubelab's commands and of Docker's actions. */
const actionVerbs: Readonly<Record<string, string>> = {
  kill: 'killed',
  pause: 'paused',
  stop: 'stopped',
  restart: 'restarted',
  remove: 'removed',
  replace: 'replaced',
  disconnect: 'disconnected',
  expire: 'given an expired certificate',
};

const failureVerbs: Readonly<Partial<Record<StepKind, string>>> = {
  'component.stopping': 'stopped',
  'component.failed': 'crashed',
  'component.ended': 'went down',
  'component.exited': 'went down',
  'component.silent': 'stopped responding',
  'machine.ended': 'went down',
  'machine.silent': 'stopped responding',
  'container.unhealthy': 'failed a probe',
  'container.crashed': 'crashed',
};

const componentDescriptions: Readonly<Record<string, string>> = {
  'etcd-raft': 'An etcd member',
  apiserver: 'An apiserver',
  endpoint: 'The API endpoint',
  scheduler: 'A scheduler',
  'controller-manager': 'A controller-manager',
  kubelet: 'The kubelet of a node',
  'kube-proxy': "A node's Service proxy",
  'load-balancer': 'The load balancer for published Services',
  dns: 'A cluster DNS server',
  history: 'The recorder of incidents and logs',
};

interface Headline {
  readonly title: string;
  /** A sentence for a reader who does not know the components. */
  readonly failure: string;
}

/** Returns the title and the opening sentence of an incident report. */
export function headlineOf({ graph, totalFailures, outcomes }: Assessment): Headline {
  const { title, failure } = describeRoot(graph);
  const missingKinds = totalFailures
    .map(({ componentKind }) => componentKind)
    .filter((kind) => kind !== 'etcd-raft');
  const kindsText = [...new Set(missingKinds)].join(', ').replace(/, (?=[^,]*$)/, ' or ');
  const consequences = [
    ...(graph.has('raft.majorityLost') ? ['etcd lost its quorum'] : []),
    ...(kindsText === '' ? [] : [`no ${kindsText} was left`]),
  ];
  const omitsConsequences = consequences.length === 0 || graph.has('cluster.ended', 'cluster.paused');
  const sentences = [
    omitsConsequences ? `${failure}.` : `${failure}, so ${listText(consequences)}.`,
    ...outcomes
      .filter((event) => is(event, 'raft.transferFailed'))
      .slice(0, 1)
      .map(
        (event) =>
          `Writes stalled while ${event.instance} tried to transfer its leadership to ${nameOf(event.name)}.`,
      ),
  ];
  return withFailedRestarts(graph, { title, failure: sentences.join(' ') });
}

/**
 * Adds the reasons for failed restarts, such as lost data, to the headline. These reasons matter more than
 * the original failure.
 */
function withFailedRestarts(graph: IncidentGraph, { title, failure }: Headline): Headline {
  const failedRestarts = graph
    .events('component.failed')
    .filter(({ wording }) => wording?.title !== undefined);
  const titles = [...new Set(failedRestarts.flatMap(({ wording }) => wording?.title ?? []))];
  const reasons = listText(titles.filter((reason) => reason !== title));
  if (reasons === '') return { title, failure };
  const haveAllRestartsFailed = graph
    .components()
    .every((failedName) => failedRestarts.some(({ name }) => name === failedName));
  return {
    title: haveAllRestartsFailed ? listText(titles) : `${title}, and ${reasons}`,
    failure: `${failure} The restart showed that ${reasons}.`,
  };
}

function describeOverload(shortages: readonly Event[]): Headline {
  const throttled = shortages.filter(({ cpuLimit }) => cpuLimit !== undefined);
  // All reports of one incident have the same limit.
  const cpuLimit = throttled[0]?.cpuLimit;
  const names = [...new Set(throttled.map(({ instance }) => instance))];
  const title =
    cpuLimit === undefined
      ? 'the machine was short of CPU time'
      : `${listText(names)} ${names.length === 1 ? 'was' : 'were'} throttled by a container CPU limit of ${pluralize(cpuLimit, 'CPU')}`;
  return { title, failure: `Components responded too late, probably because ${title}` };
}

function describeRoot(graph: IncidentGraph): Headline {
  const { root } = graph;
  if (graph.has('machine.overloaded')) return describeOverload(graph.events('machine.overloaded'));
  if (is(root, 'cluster.ended')) {
    return {
      title: 'the whole cluster stopped unexpectedly',
      failure: "The whole cluster stopped without a 'down' command",
    };
  }
  if (is(root, 'cluster.paused')) {
    const length =
      root.untilMs === undefined ? '' : ` for about ${formatTimeSpan(root.untilMs - root.timeMs)}`;
    const manner = root.dockerAction === undefined ? 'or blocked' : 'with Docker';
    return {
      title: 'the whole cluster was paused',
      failure: `The whole cluster was paused ${manner}${length}`,
    };
  }
  if (is(root, 'fault.injected')) {
    const title = root.wording?.title ?? eventText(root);
    const effect = root.isPowerOff ? '. The pods there died without closing their connections' : '';
    return { title, failure: `Injected ${title}${effect}` };
  }
  if (is(root, 'raft.transferFailed')) {
    const title = `a leadership transfer to ${nameOf(root.name)} failed`;
    return { title, failure: `For an unknown reason, ${title}` };
  }
  const verb = verbOf(root);
  if (verb === undefined || root.wording?.title !== undefined) {
    const title = root.wording?.title ?? `${root.instance} ${eventText(root)}`;
    return { title, failure: roleOf(root) === 'symptom' ? `For an unknown reason, ${title}` : title };
  }
  const title = isAbout(root, 'machine')
    ? `${root.name} ${isPassive(root) ? 'was ' : ''}${verb}, with ${root.name.replace('machine', 'node')} and its pods`
    : describeFailures(graph);
  return { title, failure: `${describeSingleFailure(graph, verb) ?? title}${reasonOf(graph)}` };
}

function reasonOf(graph: IncidentGraph): string {
  if (graph.root.dockerAction !== undefined) return " (from Docker's record)";
  const events = graph.events('component.silent');
  if (!is(graph.root, 'component.silent', 'machine.silent')) return '';
  const disconnected = events.flatMap(({ name, containerState }) =>
    containerState === 'disconnected' ? (machineNameOf(name) ?? name) : [],
  );
  if (disconnected.length > 0)
    return ` (${listText([...new Set(disconnected)])} kept running, disconnected from the network)`;
  if (events.some(({ untilMs }) => untilMs !== undefined)) return '';
  return events.every(({ containerState }) => containerState === 'running')
    ? ' (paused, hung or starved of CPU time)'
    : ' (disconnected, paused or dead: the reason is unknown)';
}

const isPassive = (event: Event) => is(event, 'command.given') || event.dockerAction !== undefined;

function verbOf(event: Event): string | undefined {
  return isPassive(event) ? actionVerbs[event.dockerAction ?? event.name] : failureVerbs[event.kind];
}

const failedNamesOf = (event: Event) => (is(event, 'command.given') ? event.targets : [event.name]);

function wasReportedLost(graph: IncidentGraph, kind: StepKind, name: string): boolean {
  return graph.events(kind).some(({ causes }) => causes[0]?.subject === `component/${name}`);
}

/** A leader that stops gracefully hands over, so no follower reports its loss. */
function wasLeader(graph: IncidentGraph, name: string): boolean {
  return (
    wasReportedLost(graph, 'raft.leaderLost', name) ||
    graph
      .events('raft.transferStarted')
      .some((event) => event.instance === name && graph.links.get(event)?.length)
  );
}

/** Lists the incident's simultaneous failures, grouped by verb: `a went down, and b stopped responding`. */
function describeFailures(graph: IncidentGraph): string {
  const { root, roots } = graph;
  const labelOf = (name: string) => {
    if (isAbout(root, 'container')) return `pod ${name}`;
    if (wasLeader(graph, name)) return `${name} (the leader)`;
    return wasReportedLost(graph, 'lease.holderLost', name) ? `${name} (the active one)` : name;
  };
  const failures = [root, ...roots].filter((event) => verbOf(event) !== undefined);
  const byVerb = Multimap.of(failures, (event) => [verbOf(isAbout(root, 'component') ? event : root)]);
  const clauses = [...byVerb].map(([verb, events]) => {
    // List nodes first, because users recognize a machine by its node name.
    const names = [...new Set(events.flatMap(failedNamesOf))].sort(
      (a, b) => Number(isComponentKind(b, 'kubelet')) - Number(isComponentKind(a, 'kubelet')),
    );
    const auxiliary = names.length > 1 ? 'were ' : 'was ';
    return `${listText(names.map(labelOf))} ${isPassive(isAbout(root, 'component') ? (events[0] ?? root) : root) ? auxiliary : ''}${verb}`;
  });
  return clauses.join(', and ');
}

function describeSingleFailure(graph: IncidentGraph, verb: string): string | undefined {
  const { root, roots } = graph;
  const failedNames = [...new Set([root, ...roots].flatMap(failedNamesOf))];
  const nodes = failedNames.filter((failedName) => isComponentKind(failedName, 'kubelet'));
  if (root.includesPods && nodes.length === 1) return `The whole node ${nodes[0]} was ${verb}, with its pods`;
  const [name] = failedNames;
  const kind = name && componentKindOf(name);
  if (name === undefined || kind === undefined || failedNames.length > 1) return undefined;
  let description = componentDescriptions[kind];
  if (wasLeader(graph, name)) description = 'The etcd leader';
  if (wasReportedLost(graph, 'lease.holderLost', name)) description = `The active ${kind}`;
  const isNodeContainer = kind === 'kubelet' && root.dockerAction !== undefined;
  if (isNodeContainer) description = "The container of a node's kubelet and pods";
  const subjectText = description === undefined ? name : `${description}, ${name},`;
  if (root.untilMs === undefined) return `${subjectText} ${isPassive(root) ? 'was ' : ''}${verb}`;
  const manner = root.dockerAction === undefined ? 'or blocked for about' : 'for';
  return `${subjectText} was paused ${manner} ${formatTimeSpan(root.untilMs - root.timeMs)}`;
}
