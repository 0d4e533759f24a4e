import { signal } from '@preact/signals';

/**
 * The cluster's clock, which all ages, charts, timers and animations follow. It may differ from the browser's
 * clock, and an in-browser cluster can be paused or run at another speed.
 */
export interface ClockReading {
  readonly nowMs: number;
  /** Cluster seconds per real second, or 0 while the cluster is paused. */
  readonly speed: number;
}

/**
 * Animation speed is clamped to this range, so that animated messages neither look frozen nor move too fast
 * to see.
 */
const animationSpeedRange = { min: 0.2, max: 2 };

/**
 * The value of each clock at the last `setClusterClock` call. Current times are extrapolated from these
 * values.
 */
let lastSync = { nowMs: Date.now(), browserMs: Date.now(), animationMs: 0, performanceNowMs: 0 };

export const clockSpeed = signal(1);

export function setClusterClock({ nowMs, speed }: ClockReading): void {
  lastSync = {
    nowMs,
    browserMs: Date.now(),
    animationMs: animationNowMs(),
    performanceNowMs: performance.now(),
  };
  clockSpeed.value = speed;
}

export function clusterNowMs(): number {
  return Math.round(lastSync.nowMs + (Date.now() - lastSync.browserMs) * clockSpeed.peek());
}

/** A time for animations. It slows down and stops with the cluster's clock, but never jumps. */
export function animationNowMs(): number {
  const speed = clockSpeed.peek();
  const animationSpeed =
    speed === 0 ? 0 : Math.min(animationSpeedRange.max, Math.max(animationSpeedRange.min, speed));
  return lastSync.animationMs + (performance.now() - lastSync.performanceNowMs) * animationSpeed;
}
