import { route } from '../router.js';
import { Banner } from '../ui/banner.js';
import { unsavedDrafts } from './drafts.js';

/** Links to the unapplied edits of objects other than the displayed one. */
export function DraftsBanner() {
  const otherDrafts = unsavedDrafts.value.filter(({ link }) => link !== `#${route.value.path}`);
  if (otherDrafts.length === 0) return null;
  return (
    <Banner tone="warn" title="Edited, but not applied:">
      {otherDrafts.map(({ link, title }, index) => (
        <span key={link}>
          {index === 0 ? '' : ', '}
          <a href={`${link}?tab=yaml`}>{title}</a>
        </span>
      ))}
    </Banner>
  );
}
