import { computed, effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { later } from '../../objects/clock.js';
import { storedList } from '../../ui/stored.js';
import { setContentCapture } from '../live.js';

/**
 * How long message contents are still captured after the view closes, so that the user can trigger messages
 * in another view and come back to inspect them.
 */
const lingerMs = 300_000;

const optOut = storedList(localStorage, 'kubelab-no-contents');
const openViews = signal(0);

export const mayCapture = computed(() => optOut.value.length === 0);

export function setCaptureAllowed(isAllowed: boolean): void {
  optOut.value = isAllowed ? [] : ['off'];
}

effect(() => setContentCapture(mayCapture.value && openViews.value > 0));

/** Captures the contents of messages while the calling view is open, unless the user has turned that off. */
export function useCapture(): void {
  useEffect(() => {
    openViews.value += 1;
    return () =>
      void later(() => {
        openViews.value -= 1;
      }, lingerMs);
  }, []);
}
