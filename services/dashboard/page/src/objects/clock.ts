import { signal } from '@preact/signals';
import { clusterNowMs } from '../cluster-clock.js';

/** Timers for the views of objects. Ages use the cluster's clock; polling uses the browser's clock. */
const tickMs = 1_000;
const renderIntervalMs = 100;

export const nowMs = signal(clusterNowMs());

setInterval(() => {
  // Ages need no update while the page is hidden.
  if (!document.hidden) nowMs.value = clusterNowMs();
}, tickMs);

export function runLater(work: () => void, delayMs: number): () => void {
  const timer = setTimeout(work, delayMs);
  return () => clearTimeout(timer);
}

/**
 * Calls `work` immediately and then every `periodMs`, while the page is visible. Each
 * call waits for the previous one.
 */
export function poll(work: () => Promise<void>, periodMs: number): () => void {
  let isStopped = false;
  let cancelTimer = () => {};
  const runOnce = async () => {
    if (!document.hidden) await work();
    if (!isStopped) cancelTimer = runLater(() => void runOnce(), periodMs);
  };
  void runOnce();
  return () => {
    isStopped = true;
    cancelTimer();
  };
}

const pendingCallbacks = new Set<() => void>();
let lastRenderAtMs = Number.NEGATIVE_INFINITY;

/**
 * Schedules `work` for the next render. Repeated calls with the same function are merged. Renders are limited
 * to ten per second, because pods can change far more often. A hidden tab gets no animation frames, so it
 * uses a one-second timer.
 */
export function scheduleRender(work: () => void): void {
  const isScheduled = pendingCallbacks.size > 0;
  pendingCallbacks.add(work);
  if (isScheduled) return;
  const runCallbacks = () => {
    lastRenderAtMs = performance.now();
    const callbacks = [...pendingCallbacks];
    pendingCallbacks.clear();
    for (const callback of callbacks) callback();
  };
  if (document.hidden) runLater(runCallbacks, tickMs);
  else
    runLater(
      () => requestAnimationFrame(runCallbacks),
      Math.max(0, lastRenderAtMs + renderIntervalMs - performance.now()),
    );
}
