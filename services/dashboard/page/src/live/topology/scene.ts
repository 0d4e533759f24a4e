import { signal } from '@preact/signals';
import type { Scene } from '../../model/scene.js';

/**
 * A scene lists the parts of the topology diagram that are shown and highlighted. The open guide (a tutorial
 * chapter, lab or exercise) sets this signal. `{}` shows everything.
 */
export const scene = signal<Scene>({});

/** The diagram part whose name the user is hovering over in a guide, or ''. It is highlighted too. */
export const hoveredPart = signal('');

/** Returns the CSS class for an element if any of its names in `parts` is highlighted, or else ''. */
export function highlightClass(parts: readonly string[]): string {
  const highlightedParts = [hoveredPart.value, ...(scene.value.highlight ?? [])];
  return parts.some((part) => highlightedParts.includes(part)) ? 'highlighted' : '';
}
