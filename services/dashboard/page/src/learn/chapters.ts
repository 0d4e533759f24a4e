import { type Chapter, parseChapter } from './model/chapter.js';

const markdownByPath = import.meta.glob(['../../../../../docs/course/*.md', '!**/first-steps.md'], {
  query: '?raw',
  import: 'default',
  eager: true,
});

/**
 * The parsed Markdown files in docs/course, except first-steps.md, by name. They are bundled with the
 * dashboard, so they can be read while the cluster is broken.
 */
export const courseTexts: ReadonlyMap<string, Chapter> = new Map(
  Object.entries(markdownByPath).map(([path, markdown]) => {
    const name = path.replace(/^.*\/|\.md$/g, '');
    return [name, parseChapter(name, markdown)];
  }),
);

/** The numbered chapters, in their order. */
export const chapters = [...courseTexts.values()]
  .filter(({ name }) => /^\d/.test(name))
  .sort((a, b) => a.name.localeCompare(b.name));
