import type { IncidentSummary } from '@kubelab/history/incidents';
import { spanText } from '@kubelab/history/story-words';
import type { StepRecord } from '@kubelab/telemetry';
import { kindOf, nameOf } from './absences.js';
import { machineNameOf } from './conclusions.js';
import { overlap } from './spans.js';
import type { Story } from './story.js';
import { listOf } from './title.js';

/** The supervisor and Docker start a crashed component again within this time, unless it keeps crashing. */
const automaticMs = 5_000;
/** A new pod that has not started after this time probably waits for something. */
const podStartMs = 15_000;
const remediesMax = 5;

/** Returns what a person can do about the problems that are open. */
export function remediesOf(
  story: Story,
  site: { readonly isCompose: boolean; readonly nowMs: number },
): string[] {
  const { isCompose, nowMs } = site;
  const open = story.problems;
  const isStarting = (subject: string, sinceMs: number) =>
    [...story.steps.keys()].some(
      ({ record, timeMs }) =>
        record.kind === 'component.started' && record.subject === subject && timeMs > sinceMs,
    );
  const down = open.flatMap(({ key, since }) =>
    key.startsWith('component/') && !isStarting(key, since.timeMs) ? [nameOf(key)] : [],
  );
  const others = open.flatMap(({ key, since: { record, timeMs } }) => {
    const [state, name = ''] = key.split(' ');
    if (record.remedy !== undefined) return record.remedy;
    if (state === 'paused') return `Let ${name} continue: kubelab resume ${name}`;
    if (key.startsWith('fault/')) return `End the fault: kubelab chaos heal ${nameOf(key)}`;
    if (state === 'silent' && story.since(`paused ${name}`) === undefined && !story.has('fault.injected'))
      return 'Find out what is paused or cut off, and how to bring it back: kubelab status';
    const isStuck =
      record.kind === 'pod.unschedulable' || (record.kind === 'pod.bound' && nowMs - timeMs > podStartMs);
    if (!isStuck) return [];
    const lost = record.kind === 'pod.bound' ? open.filter((problem) => problem.key.startsWith('node/')) : [];
    return [
      `Find out what the new pod waits for: kubelab why ${nameOf(key)}`,
      ...lost.map(
        (problem) =>
          `If it waits for a disk, and its old node is off for good: kubectl taint node ${nameOf(problem.key)} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`,
      ),
    ];
  });
  const isAutomatic = down.length === 0 || story.problems.some(({ key }) => key.startsWith('fault/'));
  return [...new Set([...(isAutomatic ? [] : [startAdvice(story, down, isCompose)]), ...others])].slice(
    0,
    remediesMax,
  );
}

function startAdvice(story: Story, down: readonly string[], isCompose: boolean): string {
  const machines = story.has('machine.ended')
    ? [...new Set(down.flatMap((name) => machineNameOf(name) ?? []))]
    : [];
  const names = [...machines, ...down.filter((name) => !machines.includes(machineNameOf(name) ?? ''))];
  const isPart = (name: string) => kindOf(name) === 'kube-proxy' && story.killsPods;
  const own = names
    .filter((name) => !isPart(name) || names.length === 1)
    .map(
      (name) =>
        `kubelab start ${name}${kindOf(name) === 'kubelet' && story.killsPods ? ' --whole-node' : ''}`,
    );
  const command =
    isCompose && !story.has('command.given') ? `docker compose start ${names.join(' ')}` : own.join('; ');
  return `If ${listOf(names)} ${names.length > 1 ? 'stay' : 'stays'} down, a person has to act: ${command}`;
}

/** Names the reasons for a long incident that are no timers. */
export function notesOf(
  story: Story,
  { startMs, recoveredMs, lastMs }: Pick<IncidentSummary, 'startMs' | 'recoveredMs' | 'lastMs'>,
  shortages: readonly StepRecord[],
): string[] {
  const notes: string[] = [];
  const steps = [...story.steps.keys()];
  const lost = steps.find(({ record }) => record.kind === 'raft.majorityLost');
  const back = steps.find(({ record }) => record.kind === 'raft.majorityBack');
  if (lost !== undefined && !story.has('cluster.ended'))
    notes.push(
      back === undefined
        ? 'The store has no majority of its members. No timer ends this: a member has to come back.'
        : `The store had no majority of its members for ${spanText(back.timeMs - lost.timeMs)}.`,
    );
  const repair = story.decisiveRepair(recoveredMs);
  if (repair !== undefined && repair.timeMs - startMs > automaticMs) {
    const names = listOf(repair.record.targets ?? [repair.record.instance]);
    notes.push(`It waited ${spanText(repair.timeMs - startMs)} for a person to bring back ${names}.`);
  }
  const period = { fromMs: startMs, toMs: recoveredMs ?? Math.min(lastMs, startMs + 60_000) };
  const isShort = shortages.some(({ timeMs, untilMs = timeMs }) =>
    overlap(period, { fromMs: timeMs, toMs: untilMs }),
  );
  if (isShort && !story.has('machine.overloaded'))
    notes.push('The machine was short of processor time meanwhile, which makes steps slower.');
  return notes;
}
