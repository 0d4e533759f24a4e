import type { Behaviour } from './behaviour.js';
import type { RuntimeUnderTest } from './harness.js';
import { behaviours } from './suite.js';

const runtimes: readonly RuntimeUnderTest[] = ['process', 'namespace', 'cri'];

function cellOf({ unsupportedBy, rejectedBy }: Behaviour, runtime: RuntimeUnderTest): string {
  if (rejectedBy?.[runtime] !== undefined) return 'refused';
  return unsupportedBy?.[runtime] === undefined ? 'yes' : `no: ${unsupportedBy[runtime]}`;
}

/** Returns docs/reference/runtime-behaviour.md, with a row for each behaviour that some runtime lacks. */
export function runtimeBehaviourPage(): string {
  const rows = behaviours.flatMap((behaviour) => {
    const cells = runtimes.map((runtime) => cellOf(behaviour, runtime));
    return cells.every((cell) => cell === 'yes') ? [] : [`| ${behaviour.name} | ${cells.join(' | ')} |`];
  });
  return `# What each runtime supports

<!-- Written by \`npm run generate\`, from services/kubelet/test/runtime-suite. -->

One test suite checks all [runtimes](../tasks/runtimes.md#supported-behaviour). Probes, hooks, init containers, logs,
\`exec\` and the common volumes work in every runtime.
This table lists the behaviours that at least one runtime lacks.
*No* means that the runtime ignores the setting.
*Refused* means that the pod does not start, and an Event says why.

| behaviour | process | namespace | containerd |
| --- | --- | --- | --- |
${rows.join('\n')}
`;
}
