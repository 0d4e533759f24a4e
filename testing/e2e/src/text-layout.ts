import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';

const textFaultsScript = await readFile(
  new URL('../../src/text-faults.browser.mjs', import.meta.url),
  'utf8',
);

/**
 * Waits for three animation frames, because a resize reaches a diagram in three steps: the layout, its
 * ResizeObserver, and the next render.
 */
const waitForLayoutScript = `(async () => {
  for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
})()`;

/** Describes each text on the page that overlaps another, is cut off, leaves its box or is too small. */
export async function findTextLayoutProblems(page: Page): Promise<string[]> {
  await page.evaluate(waitForLayoutScript);
  return page.evaluate(`(() => { ${textFaultsScript}; return findTextFaults(); })()`);
}
