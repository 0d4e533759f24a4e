/**
 * The target of a link in docs/course, as the dashboard shows it. In the repository, the same link leads to a
 * file.
 */
export type CourseLink =
  /** `name` is the chapter's file name without `.md`. It is empty for a heading in the same chapter. */
  | { readonly to: 'chapter'; readonly name: string; readonly heading: string | undefined }
  | { readonly to: 'lab' | 'exercise'; readonly name: string }
  /** Another file of the repository, which the dashboard does not include. */
  | { readonly to: 'file'; readonly path: string };

export function parseCourseLink(href: string): CourseLink {
  const chapterMatch = /^(?:([\w-]+)\.md)?(?:#([\w-]+))?$/.exec(href);
  if (chapterMatch !== null) return { to: 'chapter', name: chapterMatch[1] ?? '', heading: chapterMatch[2] };
  const path = href.replace(/^\.\.\/\.\.\//, '').replace(/^\.\.\//, 'docs/');
  const labName = /^examples\/labs\/([a-z0-9-]+)$/.exec(path)?.[1];
  if (labName !== undefined) return { to: 'lab', name: labName };
  const exerciseName = /^examples\/exercises\/([a-z0-9-]+)\.yaml$/.exec(path)?.[1];
  return exerciseName === undefined ? { to: 'file', path } : { to: 'exercise', name: exerciseName };
}
