// Tests the search for devices that satisfy a ResourceClaim (Dynamic Resource Allocation).

import type { DeviceClaim, ResourceSlice } from '@kubelab/api';
import t from 'tap';
import { createPoolFinder } from '../src/devices/pools.js';
import { resolveDeviceRequests } from '../src/devices/requests.js';
import { DeviceSearch } from '../src/devices/search.js';
import { listerOf, node } from './support.js';

const baseObject = (kind: string) => ({ apiVersion: 'resource.k8s.io/v1', kind, metadata: { name: 'gpu' } });
const makeRequest = (name: string, fields: object = {}) => ({
  name,
  exactly: { deviceClassName: 'gpu', ...fields },
});
const selectBus = (bus: number) => ({
  selectors: [{ cel: { expression: `device.attributes["d"].bus == ${bus}` } }],
});

/**
 * A ResourceSlice with one device per entry of `buses`. Each device is named by its index and has the entry
 * as its `bus` attribute.
 */
function makeSlice(buses: readonly number[], generation = 1, resourceSliceCount = 1): ResourceSlice {
  const devices = buses.map((int, index) => ({ name: String(index), attributes: { bus: { int } } }));
  return {
    ...baseObject('ResourceSlice'),
    spec: { driver: 'd', nodeName: 'a', devices, pool: { name: 'a', generation, resourceSliceCount } },
  };
}

/** Returns the names of the allocated devices, joined by commas, or the reason why the search failed. */
function searchDevices(devices: DeviceClaim, ...slices: ResourceSlice[]) {
  const requests = resolveDeviceRequests(
    [{ ...baseObject('ResourceClaim'), spec: { devices } }],
    listerOf([{ ...baseObject('DeviceClass'), spec: {} }]),
  );
  const result =
    typeof requests === 'string'
      ? requests
      : new DeviceSearch(requests, createPoolFinder(slices)(node('a')), new Set()).run();
  return typeof result === 'string'
    ? result
    : result.map(({ offeredDevice }) => offeredDevice.device.name).join();
}

t.test('the search backtracks if a later request needs a device that is already chosen', async (t) => {
  const requests = [makeRequest('any'), makeRequest('special', selectBus(7))];
  t.equal(searchDevices({ requests }, makeSlice([7, 8])), '1,0');
  const constraints = [{ matchAttribute: 'd/bus' }];
  t.equal(searchDevices({ requests, constraints }, makeSlice([8, 7, 7])), '1,2');
  t.equal(searchDevices({ requests, constraints }, makeSlice([7, 8])), 'impossible');
});

t.test(
  'only the latest generation of a pool counts, and allocationMode All needs a complete pool',
  async (t) => {
    const requests = [makeRequest('all', { allocationMode: 'All' })];
    t.equal(searchDevices({ requests }, makeSlice([1, 1, 1]), makeSlice([1, 1], 2)), '0,1');
    t.throws(
      () => searchDevices({ requests }, makeSlice([1], 2, 2)),
      /resource pool d\/a is currently being updated/,
    );
  },
);

t.test('a search with too many combinations is abandoned', async (t) => {
  const requests = [makeRequest('many', { count: 20 }), makeRequest('none', selectBus(7))];
  t.equal(searchDevices({ requests }, makeSlice(new Array(60).fill(1))), 'abandoned');
});
