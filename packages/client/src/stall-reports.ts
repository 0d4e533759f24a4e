// Describes a component's stalled informers for `kubelab status`, `kubelab why` and incident reports.

import type { Step, StepCause } from '@kubelab/telemetry';

const namesMax = 4;
const reasonLengthMax = 200;
/** A stall that begins this soon after a start or a takeover belongs to the same incident. */
const startupMs = 10_000;
const generalRemedy =
  "remove the cause of the error: an injected fault ('kubelab chaos list'), a missing RBAC rule, or a failing webhook or aggregated API";

export interface Stall {
  readonly resource: string;
  /** If only the watch fails, the informer lists repeatedly instead. */
  readonly verb: 'list' | 'watch';
  readonly reason: string;
  readonly ageMs: number;
  readonly users: Readonly<Record<'waiting' | 'continuing', ReadonlySet<string>>> | undefined;
}

/** A `HostCondition` of packages/component. */
export interface StallCondition {
  readonly kind: string;
  readonly subject: 'stalled components';
  readonly severity: 'failure' | 'warning';
  readonly problem: string;
  readonly remedy: string;
  readonly stall: { readonly instance: string; readonly controllers?: readonly string[] };
}

function listNames(allNames: readonly string[]): string {
  const names = [...new Set(allNames)];
  const parts =
    names.length > namesMax + 1 ? [...names.slice(0, namesMax), `${names.length - namesMax} more`] : names;
  return parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
}

const controllersText = (names: readonly string[], singular: string, plural: string) =>
  names.length === 1
    ? `the ${names[0]} controller ${singular}`
    : `the controllers ${listNames(names)} ${plural}`;

/** The apiserver names an injected fault in its error message. */
const faultIdsOf = (stalls: readonly Stall[]) => [
  ...new Set(stalls.flatMap(({ reason }) => /injected fault ([\w.-]+)/.exec(reason)?.[1] ?? [])),
];

function summarize(allStalls: readonly Stall[]) {
  const listStalls = allStalls.filter(({ verb }) => verb === 'list');
  const stalls = listStalls.length > 0 ? listStalls : allStalls;
  const namesOf = (role: 'waiting' | 'continuing') => [
    ...new Set(listStalls.flatMap(({ users }) => [...(users?.[role] ?? [])])),
  ];
  const [waiting, continuing] = [namesOf('waiting'), namesOf('continuing')];
  const isReadDirectly = listStalls.some(({ users }) => users === undefined);
  const [effect = 'it sees their changes late'] = [
    ...(waiting.length > 0 ? [controllersText(waiting, 'is stalled', 'are stalled')] : []),
    ...(isReadDirectly ? ['the work that depends on them is stalled'] : []),
    ...(continuing.length > 0 ? [controllersText(continuing, 'skips them', 'skip them')] : []),
  ];
  const inability = `cannot ${stalls[0]?.verb} ${listNames(stalls.map(({ resource }) => resource))}`;
  return {
    inability,
    text: `${inability} (${stalls[0]?.reason.slice(0, reasonLengthMax)}), so ${effect}`,
    effect,
    isBlocking: waiting.length > 0 || isReadDirectly,
    controllers: stalls.every(({ users }) => users === undefined) ? undefined : waiting,
  };
}

export function stallCondition(instance: string, stalls: readonly Stall[]): StallCondition {
  const { text, isBlocking, controllers } = summarize(stalls);
  const [faultId] = faultIdsOf(stalls);
  return {
    kind: `stalled/${instance}`,
    subject: 'stalled components',
    severity: isBlocking ? 'failure' : 'warning',
    problem: `${instance} ${text}`,
    remedy: faultId === undefined ? generalRemedy : `run 'kubelab chaos heal ${faultId}'`,
    stall: { instance, ...(controllers && { controllers }) },
  };
}

/** Returns the step for a changed set of stalls. An empty set is the recovery. */
export function stallStep(
  instance: string,
  stalls: readonly Stall[],
  { nowMs, isFirst }: { readonly nowMs: number; readonly isFirst: boolean },
): Step {
  const subject = `informers/${instance}` as const;
  const previousStep: StepCause = { kind: 'informers.stalled', subject };
  if (stalls.length === 0)
    return {
      kind: 'informers.resumed',
      subject,
      text: 'no longer waits for a list or watch',
      causes: [previousStep],
    };
  const { inability, text, effect, controllers } = summarize(stalls);
  const faultIds = faultIdsOf(stalls);
  const startCauses: StepCause[] = [
    { kind: 'lease.acquired', subject: `component/${instance}`, withinMs: startupMs },
    { kind: 'component.started', subject: `component/${instance}`, withinMs: startupMs, otherwise: true },
  ];
  const [faultId] = faultIds;
  return {
    kind: 'informers.stalled',
    subject,
    text,
    title: `${instance} ${inability}, so ${effect}`,
    remedy:
      faultId === undefined
        ? `To see why ${instance} is stalled, run: kubelab status`
        : `To heal the fault, run: kubelab chaos heal ${faultId}`,
    controllers,
    causes: [
      ...(isFirst ? startCauses : [previousStep]),
      ...faultIds.map((id): StepCause => ({ kind: 'fault.injected', subject: `fault/${id}` })),
    ],
    timeMs: isFirst ? nowMs - Math.max(...stalls.map(({ ageMs }) => ageMs)) : nowMs,
  };
}
