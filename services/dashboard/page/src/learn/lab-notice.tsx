import { signal } from '@preact/signals';
import { link } from '../router.js';
import './lab-notice.css';
import { guidePathSegments } from './open-guide.js';

/** lab-run.ts sets this while a lab runs. The signal is defined here so that lab-run.ts can load lazily. */
export const announcedLab = signal<
  { readonly name: string; readonly title: string; readonly stop: () => void } | undefined
>(undefined);

/** Announces a running lab whose guide is not open, because its pods and faults appear in every view. */
export function LabNotice() {
  const lab = announcedLab.value;
  const [kind, name] = guidePathSegments.value;
  if (lab === undefined || (kind === 'labs' && name === lab.name)) return null;
  return (
    <p class="lab-notice" role="status">
      <span>
        A lab is still running: <a href={link('/labs', lab.name)}>{lab.title}</a>
      </span>
      <button type="button" class="button button-small" onClick={lab.stop}>
        Stop the lab
      </button>
    </p>
  );
}
