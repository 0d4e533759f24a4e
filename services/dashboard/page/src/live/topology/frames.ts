// Paces the diagram's animations. Without a GPU, each frame takes CPU time from the cluster.

/** The time between two frames without a GPU. */
const softwareFrameMs = 80;
/** Looking for a GPU takes time, so it waits until the page has loaded. */
const gpuProbeAfterMs = 3_000;

const pendingDraws = new Set<() => void>();
let hasGpu: boolean | undefined;

function probeGpu(): boolean {
  const context = document
    .createElement('canvas')
    .getContext('webgl', { failIfMajorPerformanceCaveat: true });
  const info = context?.getExtension('WEBGL_debug_renderer_info');
  const renderer = info ? String(context?.getParameter(info.UNMASKED_RENDERER_WEBGL)) : '';
  context?.getExtension('WEBGL_lose_context')?.loseContext();
  return context !== null && !/swiftshader|llvmpipe|software|basic render/i.test(renderer);
}

function drawFrame(): void {
  const draws = [...pendingDraws];
  pendingDraws.clear();
  for (const draw of draws) draw();
}

/** Calls `draw` once, in a frame that all animations share. A hidden tab has no frames. */
export function onNextFrame(draw: () => void): void {
  const isScheduled = pendingDraws.size > 0;
  pendingDraws.add(draw);
  if (isScheduled) return;
  if (performance.now() > gpuProbeAfterMs) hasGpu ??= probeGpu();
  if (hasGpu || document.hidden) requestAnimationFrame(drawFrame);
  else setTimeout(drawFrame, softwareFrameMs);
}
