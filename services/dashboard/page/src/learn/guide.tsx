import '../ui/prose.css';
import './guide.css';
import { type LazyModule, LazyView } from '../lazy.js';
import { closeGuide, guidePath, guidePathSegments, isGuideRoute } from './open-guide.js';

const guides = new Map<string, LazyModule>([
  ['start', { title: 'First steps', load: () => import('./first-steps.js') }],
  ['course', { title: 'Course', load: () => import('./chapter-guide.js') }],
  ['exercises', { title: 'Exercises', load: () => import('./exercise-guide.js') }],
  ['labs', { title: 'Labs', load: () => import('./lab-guide.js') }],
]);

/** The side panel that shows the open guide: the first steps, a course chapter, an exercise or a lab. */
export default function Guide() {
  const [kind = ''] = guidePathSegments.value;
  const guide = guides.get(kind);
  if (guide === undefined) return null;
  return (
    <>
      <header class={`guide-head guide-${kind}`}>
        <a href={`#/${kind}`}>{kind === 'start' ? guide.title : `‹ ${guide.title}`}</a>
        {isGuideRoute.value ? null : <a href={`#${guidePath.value}`}>Show the diagram</a>}
        <button
          type="button"
          class="button button-quiet"
          aria-label="Close the guide"
          title="Close the guide"
          onClick={closeGuide}
        >
          ✕
        </button>
      </header>
      <LazyView key={kind} view={guide} />
    </>
  );
}
