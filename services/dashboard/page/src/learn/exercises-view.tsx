import { type ExerciseList, type ExerciseSummary, exerciseMethods } from '@kubelab/chaos';
import { useEffect } from 'preact/hooks';
import { link } from '../router.js';
import { Notice } from '../ui/notice.js';
import { Catalog, Entries, type Entry } from './catalog.js';
import { topicText, WithCode } from './exercise-text.js';
import { easiestFirst, followExercises, obstacleOf, openExercise } from './exercises.js';
import { Material } from './material.js';
import { forgetProgress, hasAchieved } from './progress.js';

export default function ExercisesView() {
  useEffect(followExercises, []);
  return (
    <Catalog
      title="Exercises"
      lead="A user reports a problem. Find the cause and fix it. If you get stuck, ask for a hint."
    >
      <Material method={exerciseMethods.list}>
        {({ exercises, invalid }: ExerciseList) => (
          <>
            <Entries
              entries={easiestFirst(exercises).map(entryOf)}
              doneWord="solved"
              forget={() => forgetProgress('exercise')}
            />
            {invalid.map((message) => (
              <Notice key={message} tone="warn" title="Invalid exercise file">
                {message}
              </Notice>
            ))}
          </>
        )}
      </Material>
    </Catalog>
  );
}

function entryOf(exercise: ExerciseSummary): Entry {
  const { name, title, symptom } = exercise;
  const obstacle = obstacleOf(exercise);
  return {
    target: link('/exercises', name),
    title,
    text: <WithCode text={symptom} />,
    isDone: hasAchieved('exercise', name),
    badges: (
      <>
        <span class="badge">{topicText(exercise)}</span>
        {openExercise.value?.name === name ? <span class="badge badge-accent">started</span> : null}
        {obstacle === undefined ? null : <span class="badge badge-warn">{obstacle}</span>}
      </>
    ),
  };
}
