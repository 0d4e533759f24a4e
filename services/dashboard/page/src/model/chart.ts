import type { PodInfo } from '../objects/model/pods.js';
import type { Row, RowHeader } from './application.js';
import type { Box } from './boxes.js';
import type { Layout } from './layout.js';
import { type Band, headerWidth, type Machine, podBox, type RowSize } from './machine-layout.js';

/**
 * A pod's box in the topology diagram. It lies where a band (the horizontal strip in which a row is drawn)
 * crosses a machine's column.
 */
export interface PlacedPod extends Box {
  readonly pod: PodInfo;
  readonly band: Band;
  readonly machine: Machine;
}

export interface PlacedHeader extends Box {
  readonly header: RowHeader;
  readonly band: Band;
}

/** The topology diagram's layout together with the position of each current pod and row header. */
export interface Chart {
  readonly layout: Layout;
  /** By `NAMESPACE/NAME`. */
  readonly pods: ReadonlyMap<string, PlacedPod>;
  /**
   * The header cards of Services, Ingresses and workloads. When machines wrap onto several lines (tiers), a
   * header is repeated in each tier that shows its row.
   */
  readonly headers: readonly PlacedHeader[];
  /** The machines whose kubelet does not respond. Connections are drawn around them. */
  readonly downMachines: readonly Machine[];
}

/** Returns the name of the box in which a pod is drawn. */
type MachineOf = (pod: PodInfo) => string;

/** Reduces a row to the counts on which the layout depends. */
export function rowSizeOf({ headers, pods }: Row, machineOf: MachineOf, hasContainers: boolean): RowSize {
  const podsPerMachine: Record<string, number> = Object.create(null);
  for (const name of pods.map(machineOf)) podsPerMachine[name] = (podsPerMachine[name] ?? 0) + 1;
  const containersMax = hasContainers ? Math.max(0, ...pods.map((pod) => pod.containers.length)) : 0;
  return { headerCount: headers.length, podsPerMachine, containersMax };
}

export function buildChart(
  layout: Layout,
  rows: readonly Row[],
  machineOf: MachineOf,
  downMachineNames: readonly string[] = [],
): Chart {
  const pods = new Map<string, PlacedPod>();
  const headers = layout.bands.flatMap((band) => {
    const row = rows[band.rowIndex] ?? { headers: [], pods: [] };
    for (const machine of band.machines)
      for (const [index, pod] of row.pods
        .filter((candidate) => machineOf(candidate) === machine.name)
        .entries())
        pods.set(pod.key, { pod, band, machine, ...podBox(band, machine, index) });
    const height = band.height / row.headers.length;
    return row.headers.map((header, index) => ({
      header,
      band,
      x: band.x,
      y: band.y + index * height,
      width: headerWidth,
      height,
    }));
  });
  return {
    layout,
    pods,
    headers,
    downMachines: layout.machines.filter(({ name }) => downMachineNames.includes(name)),
  };
}
