// Writes the next steps of an incident report. Each command ends its own line, so that it can be copied. A
// line that begins with "If" is an alternative, or applies only in some cases.

import { rewriteCommands } from '@kubelab/history/suggested-commands';
import { findEmptyMachines, recreateCommand } from '@kubelab/topology';
import type { Assessment } from '../inference/assessment.js';
import type { IncidentGraph } from '../inference/graph.js';
import { filterOpen } from '../inference/progress.js';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Condition, ConditionType } from '../model/conditions.js';
import { is } from '../model/events.js';
import { isComponentKind, machineNameOf } from '../model/names.js';
import { type PresentState, presentStateOf } from '../model/present.js';
import { forever } from '../model/spans.js';
import { detectionMs, expiryMs } from '../model/tolerances.js';
import { listText } from './phrases.js';

const remediesMax = 8;
const composeInvocations = { kubelab: './kubelab', kubectl: './kubelab kubectl' };

/** Returns the repairs of the incidents that block this one, its own, and those of its contributors. */
export function remediesOf(
  { graph, isStale, delays, contributors }: Assessment,
  model: ClusterModel,
): string[] {
  const blockers = delays.flatMap(({ toMs, cause }) => (toMs === forever ? cause : []));
  const remedies = [...blockers, graph, ...contributors].flatMap((incident) => [
    ...diagnosedFailuresOf(incident).flatMap(({ onset }) => onset.wording?.remedy?.split('. ') ?? []),
    ...(isStale ? [] : componentRemedies(incident, model)),
    ...otherRemedies(incident, model),
  ]);
  if (isStale) remedies.unshift('history-0 needs disk space. To see the current state, run: kubelab status');
  return [...new Set(remedies)]
    .slice(0, remediesMax)
    .map((text) => (model.evidence.isCompose ? rewriteCommands(text, composeInvocations) : text));
}

function openNamesOf(graph: IncidentGraph, ...types: readonly ConditionType[]): string[] {
  return [...new Set(filterOpen(graph.conditionsOf(...types)).map(({ name }) => name))];
}

/**
 * Returns the failures of components that have reported why they cannot run. A restart does not help them.
 */
function diagnosedFailuresOf(graph: IncidentGraph): Condition[] {
  return graph.conditionsOf('down').filter(({ onset, closedBy }) => !closedBy && onset.wording?.remedy);
}

/** Chooses each command by the component's current state, which may differ from its original failure. */
function componentRemedies(graph: IncidentGraph, model: ClusterModel): string[] {
  const { containers = {}, components, isCompose, nowMs } = model.evidence;
  if (openNamesOf(graph, 'faultActive').length > 0) return [];
  const explainedNames = [
    ...diagnosedFailuresOf(graph).map(({ name }) => name),
    ...openNamesOf(graph, 'paused'),
  ];
  // Never advise repairing history-0: this code runs in it.
  const names = openNamesOf(graph, 'down', 'unresponsive').filter(
    (name) => !isComponentKind(name, 'history'),
  );
  const advise = (state: PresentState, suggest: (names: string[]) => string[]) => {
    const matches = names.filter(
      (name) =>
        presentStateOf(name, model) === state && (state === 'stopped' || !explainedNames.includes(name)),
    );
    return matches.length === 0 ? [] : suggest(matches);
  };
  const statesOf = (matches: readonly string[]) => matches.flatMap((name) => containers[name] ?? []);
  return [
    ...advise('stopped', (matches) =>
      suggestDockerStart(
        graph,
        statesOf(matches).flatMap((found) => (found.state === 'stopped' ? found.containers : [])),
        components,
      ),
    ),
    ...advise('down', (matches) => suggestStart(graph, matches, model)),
    ...statesOf(names).flatMap((found) =>
      found.state === 'disconnected'
        ? `To reconnect ${found.container}, run: ${found.command ?? recreateCommand([found.container], components)}`
        : [],
    ),
    ...advise('frozen', (matches) =>
      graph.has('fault.injected', 'machine.overloaded')
        ? []
        : [
            `To resume ${listText(matches)}, run: docker compose unpause ${matches.join(' ')}`,
            `If Docker says that a container is not paused, run: docker compose restart ${matches.join(' ')}`,
          ],
    ),
    ...advise('unresponsive', () =>
      graph.has('fault.injected') ? [] : ['To see what is paused or disconnected, run: kubelab status'],
    ),
    ...advise('starting', (matches) =>
      isCompose && nowMs - graph.lastMs > expiryMs
        ? [`If the start of ${listText(matches)} does not finish, run: kubelab status`]
        : [],
    ),
  ];
}

function suggestDockerStart(
  graph: IncidentGraph,
  stopped: readonly string[],
  components: readonly string[],
): string[] {
  const containers = [...new Set(stopped)];
  const purpose = `To bring ${listText(containers)} back`;
  const recreate = recreateCommand(containers, components);
  const actions = graph.events('component.ended').map(({ dockerAction }) => dockerAction);
  if (actions.includes('remove') || findEmptyMachines(containers, components).length > 0)
    return [`${purpose}, run: ${recreate}`];
  const start = `${purpose}, run: docker compose start ${containers.join(' ')}`;
  // Without Docker's record, a stopped container looks like a removed one. A stop may precede a removal.
  const wereOnlyKilled = actions.length > 0 && actions.every((action) => action === 'kill');
  return wereOnlyKilled ? [start] : [start, `If a container was removed, run: ${recreate}`];
}

function suggestStart(graph: IncidentGraph, names: readonly string[], { evidence }: ClusterModel): string[] {
  const targetNames = [
    ...new Set(names.map((name) => (graph.has('machine.ended') && machineNameOf(name)) || name)),
  ];
  if (evidence.isCompose && !graph.has('command.given')) {
    return names.every((name) => evidence.containers?.[name]?.state === 'running')
      ? [`To see why ${listText(names)} failed, run: docker compose logs ${names.join(' ')}`]
      : suggestDockerStart(graph, targetNames, evidence.components);
  }
  const isWholeNode =
    graph.has('machine.ended', 'cluster.ended') ||
    graph.events('command.given').some(({ includesPods }) => includesPods);
  const commands = targetNames
    .filter((name) => !(isWholeNode && isComponentKind(name, 'kube-proxy')) || targetNames.length === 1)
    .map(
      (name) =>
        `kubelab start ${name}${isWholeNode && isComponentKind(name, 'kubelet') ? ' --whole-node' : ''}`,
    );
  return [`To bring ${listText(targetNames)} back, run: ${commands.join('; ')}`];
}

function otherRemedies(graph: IncidentGraph, { evidence }: ClusterModel): string[] {
  return filterOpen(graph.conditions).flatMap(({ type, name, onset }) => {
    if (type === 'down') return [];
    if (onset.wording?.remedy !== undefined) return onset.wording.remedy;
    if (type === 'paused') return `To resume ${name}, run: kubelab resume ${name}`;
    if (type === 'faultActive') return `To heal the fault, run: kubelab chaos heal ${name}`;
    const isOverdue = is(onset, 'pod.bound') && evidence.nowMs - onset.timeMs > detectionMs;
    if (!isOverdue && !is(onset, 'pod.unschedulable')) return [];
    return [
      `To see what the new pod is waiting for, run: kubelab why ${name}`,
      ...(isOverdue ? openNamesOf(graph, 'nodeNotReady') : []).map(
        (node) =>
          `If it is waiting for a volume and ${node} is off for good, run: kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`,
      ),
    ];
  });
}
