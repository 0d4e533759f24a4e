// An `EventWindow` holds the recent watch events of one kind. All windows share a memory budget of 32 MiB. A
// window's `startRevision` is the revision of its last dropped event, or 0.

import { configMapKind } from '@kubelab/api';
import t from 'tap';
import { EventWindow } from '../../src/storage/event-window.js';
import { StoredObject } from '../../src/storage/stored-object.js';

const mebibyteValue = new Uint8Array(2 ** 20);

/** Returns a window with one event of 1 MiB for each revision from 1 to `count`. */
function makeWindow(count: number): EventWindow {
  const window = new EventWindow();
  for (let revision = 1; revision <= count; revision += 1) {
    const revisions = { createRevision: revision, modRevision: revision, version: 1 };
    const kv = { key: Buffer.from(`/${revision}`), value: mebibyteValue, lease: 0n, ...revisions };
    const current = new StoredObject(configMapKind, kv, mebibyteValue);
    window.add({ revision, current, previous: undefined, trace: undefined });
  }
  return window;
}

t.test('windows that fit into the common budget keep their events', async (t) => {
  const windows = [16, 16].map(makeWindow);
  EventWindow.fitIntoBudget(windows);
  t.strictSame(
    windows.map(({ startRevision }) => startRevision),
    [0, 0],
  );
});

t.test('many busy kinds share the budget, and a quiet kind keeps its events', async (t) => {
  const quietWindow = makeWindow(1);
  const busyWindows = Array.from({ length: 8 }, () => makeWindow(12));
  EventWindow.fitIntoBudget([quietWindow, ...busyWindows]);
  t.equal(quietWindow.events.length, 1);
  t.equal(busyWindows.flatMap(({ events }) => events).length, 31);
  for (const { startRevision, events } of busyWindows) t.equal(events[0]?.revision, startRevision + 1);
});
