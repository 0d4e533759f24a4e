// Tests the layout of the topology diagram and the routing of its links, for clusters and screens of various
// sizes.

import { instancesOf, type Topology } from '@kubelab/topology';
import t from 'tap';
import type { Box, PlacedCard, Size } from '../page/src/model/boxes.js';
import { fitLayout, type Layout } from '../page/src/model/layout.js';
import { declaredLinkKeys, type Route, routeOf } from '../page/src/model/routes.js';
import { buildTrack, computePointOnTrack } from '../page/src/model/track.js';

function componentNamesOf(topology: Partial<Topology>): string[] {
  const defaults = { etcdMembers: 3, apiservers: 2, electedInstances: 2, nodes: 2, dnsServers: 2 };
  const names = instancesOf({ ...defaults, ...topology }).map(({ name }) => name);
  return names.filter((name) => name !== 'dashboard-0');
}

const processCluster = componentNamesOf({});
const composeCluster = componentNamesOf({ containers: true, nodePorts: { first: 30_000, last: 30_010 } });
const clusters = [
  processCluster,
  composeCluster,
  componentNamesOf({ etcdMembers: 1, apiservers: 1, electedInstances: 1, nodes: 0, hollowKubelets: 1 }),
  componentNamesOf({ etcdMembers: 4, apiservers: 3, nodes: 5, containers: true }),
  componentNamesOf({ etcdMembers: 6, nodes: 3, hollowKubelets: 1 }),
  componentNamesOf({ etcdMembers: 9, nodes: 12 }),
  componentNamesOf({
    etcdMembers: 5,
    apiservers: 5,
    numbers: { kubelet: [2, 7], scheduler: [], dns: [], chaos: [] },
  }),
  componentNamesOf({ apiservers: 10, nodes: 4, numbers: { 'etcd-raft': [3, 5, 8], 'kube-proxy': [] } }),
];
/**
 * The space available to the diagram on a 1280 x 720 projector, in half a window next to a lab's text, and on
 * a phone.
 */
const frames = {
  projector: { width: 1_050, height: 568 },
  half: { width: 520, height: 530 },
  phone: { width: 356, height: 600 },
};
const layoutFor = (componentNames: readonly string[], frame: Size) =>
  fitLayout({ componentNames, rows: [], hasOtherNodes: false }, frame);
const layouts = clusters.flatMap((names) =>
  Object.values(frames).map((frame) => layoutFor(names, frame).layout),
);

function overlap(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
}

t.test("component cards do not overlap and fit within the frame's width", async (t) => {
  for (const names of clusters)
    for (const frame of Object.values(frames)) {
      const { layout, scale } = layoutFor(names, frame);
      const cards = [...layout.cardsByName.values()];
      t.strictSame([...layout.cardsByName.keys()].sort(), ['client', ...names].sort());
      const overlappingCards = cards.filter((a) => cards.some((b) => a !== b && overlap(a, b)));
      const overflowingBoxes = [...cards, ...layout.machines].filter(
        ({ x, y, width, height }) => x < 0 || (x + width) * scale > frame.width || y + height > layout.height,
      );
      t.strictSame([...overlappingCards, ...overflowingBoxes], []);
    }
});

t.test('the default clusters need no scrolling, and have their full size on a projector', async (t) => {
  for (const names of [processCluster, composeCluster]) {
    for (const frame of Object.values(frames)) {
      const { layout, scale } = layoutFor(names, frame);
      t.ok(layout.height * scale <= frame.height + 1, `${frame.width} pixels wide`);
    }
    t.ok(layoutFor(names, frames.projector).scale >= 1);
  }
});

t.test('the wide layout is kept when a side panel narrows the frame', async (t) => {
  const { cardsByName } = layoutFor(processCluster, { ...frames.projector, width: 742 }).layout;
  t.ok((cardsByName.get('client')?.y ?? Number.NaN) < (cardsByName.get('apiserver-0')?.y ?? 0));
});

t.test('a cloud-controller-manager is drawn in a machine only if it runs on one', async (t) => {
  const machinesContaining = (names: readonly string[], name: string) => {
    const { cardsByName, machines } = layoutFor(names, frames.projector).layout;
    const card = cardsByName.get(name);
    return machines.filter((box) => card !== undefined && overlap(box, card)).map((box) => box.name);
  };
  t.strictSame(machinesContaining(composeCluster, 'cloud-controller-manager-1'), ['node-2']);
  t.strictSame(machinesContaining(processCluster, 'cloud-controller-manager-0'), []);
  t.strictSame(machinesContaining(processCluster, 'kube-proxy-1'), ['node-1']);
});

t.test('every component has links before its first message', async (t) => {
  const links = declaredLinkKeys(composeCluster);
  const linkedNames = new Set([...links].flatMap((key) => key.split('|')));
  t.strictSame([...linkedNames].sort(), ['client', ...composeCluster].sort());
  for (const key of ['apiserver-1|node-1', 'apiserver-0|etcd-raft-2', 'etcd-raft-0|etcd-raft-1'])
    t.ok(links.has(key), key);
  t.notOk(links.has('etcd-raft-0|node-1'), 'a kubelet does not call the store');
});

/** Returns the links that the components declare, plus a link from the chaos service to every other card. */
function linksOf({ cardsByName }: Layout): (readonly [PlacedCard, PlacedCard])[] {
  const names = [...cardsByName.keys()];
  const chaosLinks = names.filter((name) => name !== 'chaos-0').map((name) => `chaos-0|${name}`);
  return [...declaredLinkKeys(names), ...chaosLinks].flatMap((key) => {
    const [a, b] = key.split('|').map((name) => cardsByName.get(name));
    return a === undefined || b === undefined ? [] : [[a, b] as const];
  });
}

function touches({ x, y, width, height }: Box, points: Route, margin: number): boolean {
  return points.some(
    (point) =>
      Math.abs(point.x - x - width / 2) < width / 2 + margin &&
      Math.abs(point.y - y - height / 2) < height / 2 + margin,
  );
}

t.test('a link connects its two cards without crossing another card', async (t) => {
  for (const layout of layouts) {
    const badLinks = linksOf(layout).flatMap(([a, b]) => {
      const { points } = buildTrack(routeOf(a, b, layout));
      const connectsBothCards = touches(a, points.slice(0, 1), 1) && touches(b, points.slice(-1), 1);
      const crossedCards = [...layout.cardsByName.values()].filter((card) => touches(card, points, -1));
      return connectsBothCards && crossedCards.length === 0
        ? []
        : [`${a.name} to ${b.name}: ${crossedCards.map(({ name }) => name)}`];
    });
    t.strictSame(badLinks, []);
  }
});

t.test("each client's link attaches to the apiserver card at a different point", async (t) => {
  const { layout } = layoutFor(composeCluster, frames.projector);
  const attachmentPoints = linksOf(layout)
    .filter(([a, b]) => a.name === 'apiserver-0' && b.zone !== 'store')
    .map(([a, b]) => Math.round((routeOf(a, b, layout)[0]?.x ?? 0) / 4));
  t.ok(attachmentPoints.length > 15);
  t.equal(new Set(attachmentPoints).size, attachmentPoints.length);
});

t.test('a moving message is at the right position after a distance', async (t) => {
  const track = buildTrack([
    { x: 0, y: 0 },
    { x: 10, y: 0 },
    { x: 10, y: 20 },
  ]);
  const positionAt = (distance: number, isReversed = false, sideOffset = 0) => {
    const position = { x: 0, y: 0 };
    computePointOnTrack(track, { distance, isReversed, sideOffset }, position);
    return [Math.round(position.x), Math.round(position.y)];
  };
  t.equal(track.length, 30);
  t.strictSame(positionAt(0), [0, 0]);
  t.strictSame(positionAt(5), [5, 0]);
  t.strictSame(positionAt(24), [10, 14]);
  t.strictSame(positionAt(90), [10, 20], 'no further than its end');
  t.strictSame(positionAt(0, true), [10, 20]);
  t.strictSame(positionAt(24, true), [6, 0]);
  t.strictSame(positionAt(5, false, 3), [5, 3], 'shifted to the right on the way out');
  t.strictSame(positionAt(25, true, 3), [5, -3], 'shifted to the right on the way back');
});
