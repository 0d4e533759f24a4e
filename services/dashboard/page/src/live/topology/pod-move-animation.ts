import { animationNowMs } from '../../cluster-clock.js';
import { otherNodesBoxName } from '../../model/layout.js';
import type { PodMove } from '../../model/pod-moves.js';

const animationMs = 1_800;
const arcHeight = 26;
const staggerMs = 140;
/** The maximum number of simultaneous animations. Further replacement pods appear without animation. */
const animationsMax = 40;
const highlightMs = 4_000;

/**
 * Animates each replacement pod from the position of the lost pod to its new position. A copy of the element
 * moves, because the node's box would clip the original. If the user prefers reduced motion, the replacement
 * is only highlighted.
 */
export function animatePodMoves(root: HTMLElement, moves: readonly PodMove[]): void {
  const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
  const findByAttribute = (attribute: string, value: string) =>
    root.querySelector<HTMLElement>(`[${attribute}="${CSS.escape(value)}"]`);
  moves.slice(0, animationsMax).forEach(({ from, to }, index) => {
    const target = findByAttribute('data-pod', to.uid);
    const origin =
      findByAttribute('data-pod', from.uid) ??
      findByAttribute('data-machine', from.node) ??
      findByAttribute('data-machine', otherNodesBoxName);
    if (target === null || origin === null) return;
    target.dataset.replaces = from.name;
    setTimeout(() => delete target.dataset.replaces, highlightMs + (reducedMotion ? 0 : animationMs));
    if (!reducedMotion)
      animateMove(root, { origin, target, label: to.workload, delayMs: Math.min(index, 10) * staggerMs });
  });
}

function animateMove(
  root: HTMLElement,
  move: { origin: HTMLElement; target: HTMLElement; label: string; delayMs: number },
): void {
  const { origin, target, label, delayMs } = move;
  const movingCopy = document.createElement('span');
  movingCopy.className = 'pod-flight';
  movingCopy.textContent = label;
  movingCopy.ariaHidden = 'true';
  root.append(movingCopy);
  const start = centreOf(origin, root);
  target.style.visibility = 'hidden';
  const startMs = animationNowMs() + delayMs;
  // The target is measured in each frame, because further replacements push it aside.
  const drawFrame = () => {
    const progress = Math.max(0, (animationNowMs() - startMs) / animationMs);
    if (progress >= 1 || !target.isConnected) {
      target.style.visibility = '';
      movingCopy.remove();
      return;
    }
    const end = centreOf(target, root);
    const easedProgress = (1 - Math.cos(Math.PI * progress)) / 2;
    const lift = Math.sin(Math.PI * easedProgress);
    const x = start.x + (end.x - start.x) * easedProgress;
    const y = start.y + (end.y - start.y) * easedProgress - arcHeight * lift;
    movingCopy.style.transform = `translate(${x}px, ${y}px) translate(-50%, -50%) scale(${0.9 + 0.5 * lift})`;
    requestAnimationFrame(drawFrame);
  };
  drawFrame();
}

function centreOf(element: Element, root: Element): { x: number; y: number } {
  const [{ x, y, width, height }, rootRect] = [element.getBoundingClientRect(), root.getBoundingClientRect()];
  return { x: x + width / 2 - rootRect.x, y: y + height / 2 - rootRect.y };
}
