const reloadDelayMs = 1_000;

/**
 * Reloads the page once if a script or a style fails to load before the user has done anything. Browsers
 * abort requests when the machine's network interfaces change, as when Docker starts containers, and do not
 * repeat a failed import.
 */
export function reloadAfterFailedLoad(): void {
  const [navigationEntry] = performance.getEntriesByType('navigation');
  if (navigationEntry instanceof PerformanceNavigationTiming && navigationEntry.type === 'reload') return;
  let hasInteracted = false;
  const onInteraction = () => {
    hasInteracted = true;
  };
  for (const type of ['pointerdown', 'keydown'])
    addEventListener(type, onInteraction, { once: true, capture: true });
  addEventListener(
    'vite:preloadError',
    () => setTimeout(() => hasInteracted || location.reload(), reloadDelayMs),
    {
      once: true,
    },
  );
}
