import type { LabSummary } from '@kubelab/chaos';
import { link } from '../router.js';
import { Catalog, Entries, type Entry } from './catalog.js';
import { runningLab } from './lab-run.js';
import { Material } from './material.js';
import { forgetProgress, hasAchieved } from './progress.js';

export default function LabsView() {
  return (
    <Catalog
      title="Labs"
      lead="A lab breaks one part of the cluster. Say what you expect, then watch how the cluster recovers."
    >
      <Material method="lab.list">
        {({ labs }: { labs: readonly LabSummary[] }) => (
          <Entries entries={labs.map(entryOf)} doneWord="passed" forget={() => forgetProgress('lab')} />
        )}
      </Material>
    </Catalog>
  );
}

function entryOf({ name, title, goal }: LabSummary): Entry {
  return {
    target: link('/labs', name),
    title,
    text: goal,
    isDone: hasAchieved('lab', name),
    badges: runningLab.value?.name === name ? <span class="badge badge-accent">running</span> : null,
  };
}
