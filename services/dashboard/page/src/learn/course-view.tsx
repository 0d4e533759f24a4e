import { link } from '../router.js';
import { Catalog, CatalogEntries, type CatalogEntry } from './catalog.js';
import { chapters } from './chapters.js';
import { type Chapter, plainText } from './model/chapter.js';
import { isCompleted, resetProgress } from './progress.js';

export default function CourseView() {
  return (
    <Catalog
      title="Course"
      intro="A hands-on introduction to Kubernetes. In each chapter, you use one part of the cluster and then break it."
    >
      <p>
        <a href="#/course/README">How the course works</a> · <a href="#/course/glossary">Glossary</a> ·{' '}
        <a href="#/course/teachers">For teachers</a>
      </p>
      <CatalogEntries
        entries={chapters.map(toCatalogEntry)}
        doneLabel="read"
        onReset={() => resetProgress('chapter')}
      />
    </Catalog>
  );
}

function toCatalogEntry({ name, title, sections }: Chapter): CatalogEntry {
  const text = plainText(sections[0]?.blocks.filter(({ type }) => type === 'paragraph').slice(0, 1) ?? []);
  return { href: link('/course', name), title, text, isDone: isCompleted('chapter', name) };
}
