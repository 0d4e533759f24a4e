import type { Behaviour } from './behaviour.js';
import type { RuntimeUnderTest } from './harness.js';
import { behaviours } from './suite.js';

const runtimes: readonly RuntimeUnderTest[] = ['process', 'namespace', 'cri'];

function cellOf({ unsupportedBy, rejectedBy }: Behaviour, runtime: RuntimeUnderTest): string {
  if (rejectedBy?.[runtime] !== undefined) return 'refused';
  return unsupportedBy?.[runtime] === undefined ? 'yes' : `no: ${unsupportedBy[runtime]}`;
}

function rowOf(behaviour: Behaviour): string {
  return `| ${behaviour.name} | ${runtimes.map((runtime) => cellOf(behaviour, runtime)).join(' | ')} |`;
}

/** The reason, if the process runtime ignores the behaviour and the other runtimes have it. */
function processOnlyReason(behaviour: Behaviour): string | undefined {
  const [processCell, ...others] = runtimes.map((runtime) => cellOf(behaviour, runtime));
  const isProcessOnly = processCell !== 'refused' && others.every((cell) => cell === 'yes');
  return isProcessOnly ? behaviour.unsupportedBy?.process : undefined;
}

/** Returns docs/reference/runtime-behaviour.md, which lists each behaviour that some runtime lacks. */
export function runtimeBehaviourPage(): string {
  const groups = [...new Set(behaviours.flatMap((behaviour) => processOnlyReason(behaviour) ?? []))]
    .map((reason) => ({ reason, members: behaviours.filter((item) => processOnlyReason(item) === reason) }))
    .filter(({ members }) => members.length > 1);
  const rows = behaviours
    .filter((behaviour) => runtimes.some((runtime) => cellOf(behaviour, runtime) !== 'yes'))
    .filter((behaviour) => !groups.some(({ members }) => members.includes(behaviour)))
    .map(rowOf);
  const items = groups.flatMap(({ reason, members }) => [
    `- **${reason}**`,
    ...members.map(({ name }) => `  - ${name}`),
  ]);
  return `# What each runtime supports

<!-- Written by \`npm run generate\`, from services/kubelet/test/runtime-suite. -->

One test suite checks all [runtimes](../tasks/runtimes.md#supported-behaviour). Probes, hooks, init containers, logs,
\`exec\` and the common volumes work in every runtime.
This page lists the behaviours that at least one runtime lacks.
*No* means that the runtime ignores the setting.
*Refused* means that the pod does not start, and an Event says why.

| behaviour | process | namespace | containerd |
| --- | --- | --- | --- |
${rows.join('\n')}

## Also missing in the process runtime

Each reason is followed by the behaviours that the process runtime therefore lacks.

${items.join('\n')}
`;
}
