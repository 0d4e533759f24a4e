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

export function courseLink(href: string): CourseLink {
  const chapter = /^(?:([\w-]+)\.md)?(?:#([\w-]+))?$/.exec(href);
  if (chapter !== null) return { to: 'chapter', name: chapter[1] ?? '', heading: chapter[2] };
  const path = href.replace(/^\.\.\/\.\.\//, '').replace(/^\.\.\//, 'docs/');
  const lab = /^examples\/labs\/([a-z0-9-]+)$/.exec(path)?.[1];
  if (lab !== undefined) return { to: 'lab', name: lab };
  const exercise = /^examples\/exercises\/([a-z0-9-]+)\.yaml$/.exec(path)?.[1];
  return exercise === undefined ? { to: 'file', path } : { to: 'exercise', name: exercise };
}
