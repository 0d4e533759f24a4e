import { setTimeout as sleep } from 'node:timers/promises';
import type { TestCluster } from '@kubelab/e2e';
import { type Application, podsPerService } from './application.js';
import { type Cost, measureCost, startUsageMeter } from './cost.js';

const idleMs = 5_000;

/**
 * Measures how long each dashboard view takes to show its data. Then measures the topology view while idle
 * and during a rollout.
 */
export async function measureDashboardCosts(
  cluster: TestCluster,
  application: Application,
  historyPid: number,
): Promise<Cost[]> {
  // Each entry is a route and a selector that matches once the view has loaded. The empty route is the
  // topology.
  const views = [
    ['workloads', `[data-workload] >> nth=${application.podCount / podsPerService - 1}`],
    ['objects/pods', '.o-grid-all [role=row]'],
    ['incidents', 'a[href^="#/incidents/"] >> nth=5'],
    ['logs', '.l-bars'],
    ['history', '.o-changes td'],
    ['', `[data-pod] >> nth=${application.podCount - 1}`],
  ] as const;
  // Imported lazily, because Playwright is large and would inflate the memory of benchmarks that measure
  // their own process.
  const { openDashboard } = await import('@kubelab/e2e/browser');
  const { page, errors, open, close } = await openDashboard(cluster);
  try {
    const session = await page.context().browser()?.newBrowserCDPSession();
    const processes = (await session?.send('SystemInfo.getProcessInfo'))?.processInfo ?? [];
    const [renderer] = processes
      .filter(({ type }) => type === 'renderer')
      .sort((a, b) => b.cpuTime - a.cpuTime);
    if (renderer === undefined) throw new Error('Chromium has no renderer');
    const costs: Cost[] = [];
    const measureAction = async (name: string, work: () => Promise<unknown>) => {
      const readUsage = startUsageMeter(renderer.id);
      costs.push(await measureCost(`page: ${name}`, () => work().then(readUsage), historyPid));
    };
    // Signing in opens the topology view. Waits for it to finish rendering, so that it does not distort the
    // first measurement.
    await page.waitForSelector('[data-pod]');
    await sleep(idleMs);
    for (const [view, selector] of views)
      await measureAction(`open ${view || 'topology'}`, () =>
        open(`#/${view}`).then(() => page.waitForSelector(selector)),
      );
    await measureAction('topology, the next 5 s', () => sleep(idleMs));
    await measureAction('topology during a rollout', () => application.rollOut());
    if (errors.length > 0) throw new Error(`the page has failed: ${errors.join('; ')}`);
    return costs;
  } finally {
    await close();
  }
}
