import type { Step } from '@kubelab/telemetry';
import { createSerialQueue } from '@kubelab/world/helpers';
import type { RecorderContext } from '../recorder.js';
import type { RecordStep } from './downtime.js';
import { fallbackCause } from './model/fallback-causes.js';
import { longestTimeoutMs } from './model/tolerances.js';

/**
 * Records the components that were added or removed while history-0 was down, by comparing the current
 * components with the list saved in the file `components`. Returns a function that records later changes. An
 * older data directory lacks that file, so the components that open incidents name (`openSubjects`) are also
 * checked for removal.
 */
export async function recordReconfigurations(
  { world: { disk }, folder, sources }: RecorderContext,
  recordStep: RecordStep,
  openSubjects: readonly string[],
): Promise<(name: string, change: 'added' | 'removed') => Promise<void>> {
  const path = `${folder.path}/components`;
  const componentNames = new Set(sources.list().map(({ name }) => name));
  const previousNames = (await disk.exists(path))
    ? Buffer.from(await disk.readFile(path))
        .toString()
        .split('\n')
        .filter(Boolean)
    : [...componentNames];
  const failedComponents = openSubjects.flatMap((subject) => /^component\/(.+)$/.exec(subject)?.[1] ?? []);
  for (const name of new Set([...previousNames, ...failedComponents]))
    if (!componentNames.has(name)) await recordStep(name, createRemovedStep(name));
  for (const name of componentNames)
    if (!previousNames.includes(name)) await recordStep(name, { ...createAddedStep(name), inferred: true });
  const enqueueWrite = createSerialQueue();
  const save = () =>
    enqueueWrite(() => folder.tryWrite(() => disk.writeFileAtomic(path, [...componentNames].join('\n'))));
  await save();
  return async (name, change) => {
    if (componentNames.has(name) === (change === 'added')) return;
    if (change === 'added') componentNames.add(name);
    else componentNames.delete(name);
    await recordStep(name, change === 'added' ? createAddedStep(name) : createRemovedStep(name));
    await save();
  };
}

function createAddedStep(name: string): Step {
  return { kind: 'component.added', subject: `component/${name}`, text: 'becomes part of the cluster' };
}

function createRemovedStep(name: string): Step {
  const subject = `component/${name}` as const;
  const causes = [fallbackCause('command.given', subject, longestTimeoutMs)];
  return { kind: 'component.removed', subject, text: 'is no longer part of the cluster', causes };
}
