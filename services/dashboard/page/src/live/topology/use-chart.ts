import { useMemo } from 'preact/hooks';
import type { Size } from '../../model/boxes.js';
import { buildChart, type Chart, rowSizeOf } from '../../model/chart.js';
import { fitLayout, loadBalancerName, showsNodes } from '../../model/layout.js';
import { noMachine } from '../../model/machine-layout.js';
import type { PodInfo } from '../../objects/model/pods.js';
import type { Placement } from './placement.js';

/**
 * Lays out the topology diagram to fit `frame`. The layout is recomputed when the frame, the components or
 * the row sizes change, but not when only a pod's status changes.
 */
export function useChart(
  componentNames: readonly string[],
  placement: Placement | undefined,
  frame: Size,
  downComponents: readonly string[],
): { chart: Chart | undefined; scale: number } {
  const { rows, show, hasOtherNodes = false, foreignNodes = [] } = placement ?? {};
  const hasNodes = showsNodes(show);
  const machineOf = ({ node }: PodInfo) => (hasNodes && placement ? placement.boxOf(node) : noMachine);
  const rowSizes = useMemo(
    () => rows?.map((row) => rowSizeOf(row, machineOf, show?.includes('containers') ?? false)),
    [placement],
  );
  // External clients are shown if a row has a Service or an Ingress. The whole cluster's diagram always shows
  // them with its load balancer, which would otherwise move when the first Service appears.
  const hasExternalClients =
    rows !== undefined &&
    ((show === undefined && componentNames.includes(loadBalancerName)) ||
      rows.some(({ headers }) => headers.some(({ kind }) => kind !== 'workload')));
  const contents = { componentNames, show, rows: rowSizes, hasExternalClients, hasOtherNodes, foreignNodes };
  const scaledLayout = useMemo(
    () => (frame.width > 0 ? fitLayout(contents, frame) : undefined),
    [frame, JSON.stringify(contents)],
  );
  const chart = useMemo(
    () => scaledLayout && buildChart(scaledLayout.layout, rows ?? [], machineOf, downComponents),
    [scaledLayout, placement, downComponents.join()],
  );
  return { chart, scale: scaledLayout?.scale ?? 1 };
}
