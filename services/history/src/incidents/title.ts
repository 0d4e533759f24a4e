import type { IncidentSummary } from '@kubelab/history/incidents';
import type { StepKind, StepRecord } from '@kubelab/telemetry';
import type { Link, LinkedStep } from './causes.js';

const namesMax = 3;

const commands: Readonly<Record<string, string>> = {
  'command/kill': 'killed',
  'command/pause': 'paused',
  'command/stop': 'stopped',
  'command/restart': 'restarted',
  'command/remove': 'removed',
  'command/replace': 'replaced',
  'command/expire': 'given an expired certificate',
};
const outcomes: Readonly<Partial<Record<StepKind, string>>> = {
  'component.stopping': 'stopped',
  'component.failed': 'crashed',
  'component.ended': 'ended',
  'component.exited': 'ended',
  'component.silent': 'fell silent',
  'container.unhealthy': 'failed a probe',
  'container.crashed': 'crashed',
};

interface Steps {
  readonly roots: readonly LinkedStep[];
  readonly steps: ReadonlyMap<LinkedStep, readonly Link[]>;
}

/** Names an incident by what failed first. */
export function titleOf({ roots, steps }: Steps): Pick<IncidentSummary, 'title' | 'subjects'> {
  const records = [...steps.keys()].map(({ record }) => record);
  const first = roots.map(({ record }) => record);
  const failed = [...first, ...records.filter(({ kind }) => outcomes[kind] !== undefined)];
  const subjects = [...new Set(failed.flatMap(subjectsOf))].slice(0, 100);
  const [root] = first;
  if (root === undefined) return { title: '', subjects };
  if (root.kind === 'fault.injected') return { title: root.text.replace(/^injects /, ''), subjects };
  const names = [...new Set(first.flatMap(subjectsOf))].map((subject) => nameWithRole(subject, records));
  // Put the node first, because users know a machine by its node's name.
  names.sort((a, b) => Number(b.startsWith('node-')) - Number(a.startsWith('node-')));
  const command = commands[root.subject];
  if (command !== undefined)
    return { title: `${listOf(names)} ${names.length > 1 ? 'were' : 'was'} ${command}`, subjects };
  const outcome = outcomes[root.kind];
  const title = outcome === undefined ? `${root.instance} ${root.text}` : `${listOf(names)} ${outcome}`;
  return { title, subjects };
}

function subjectsOf({ kind, subject, targets = [] }: StepRecord): string[] {
  return kind === 'command.given' ? targets.map((name) => `component/${name}`) : [subject];
}

function nameWithRole(subject: string, records: readonly StepRecord[]): string {
  const missedBy = (wanted: StepKind) =>
    records.some(({ kind, causes }) => kind === wanted && causes?.[0]?.subject === subject);
  const name = subject.replace(/^component\//, '').replace(/^pod\//, 'pod ');
  if (missedBy('raft.leaderLost')) return `${name} (the leader)`;
  return missedBy('lease.holderLost') ? `${name} (the active one)` : name;
}

function listOf(names: readonly string[]): string {
  const listed =
    names.length > namesMax
      ? [...names.slice(0, namesMax - 1), `${names.length - namesMax + 1} others`]
      : names;
  return listed.join(', ').replace(/, ([^,]*)$/, ' and $1');
}
