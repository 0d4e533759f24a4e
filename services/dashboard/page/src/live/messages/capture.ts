import { computed, effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { runLater } from '../../objects/clock.js';
import { originStorage } from '../../ui/storage.js';
import { storedList } from '../../ui/stored-list.js';
import { setContentCapture } from '../live.js';

/**
 * How long the contents of messages between cluster components are still captured after the view closes, so
 * that the user can trigger messages in another view and come back to inspect them.
 */
const lingerMs = 300_000;

const storedOptOut = storedList(originStorage, 'kubelab-no-contents');
const openViewCount = signal(0);

export const isCaptureAllowed = computed(() => storedOptOut.value.length === 0);

export function setCaptureAllowed(isAllowed: boolean): void {
  storedOptOut.value = isAllowed ? [] : ['off'];
}

effect(() => setContentCapture(isCaptureAllowed.value && openViewCount.value > 0));

/** Captures the contents of messages while the calling view is open, unless the user has turned that off. */
export function useMessageCapture(): void {
  useEffect(() => {
    openViewCount.value += 1;
    return () =>
      void runLater(() => {
        openViewCount.value -= 1;
      }, lingerMs);
  }, []);
}
