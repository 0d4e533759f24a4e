import { type EndpointSlice, endpointSliceKind, serviceKind } from '@kubelab/api';
import { type ApiTransport, Client, keyOf } from '@kubelab/client';
import type { ConnectionCount } from '@kubelab/history/availability';
import type { ChangeLog } from '../changes/change-log.js';
import type { Keeper, KeeperContext } from '../keeper.js';
import { parseLines } from '../storage/block.js';
import { ConnectionSeries } from './connection-series.js';
import { type EndpointRecord, EndpointSeries } from './endpoint-series.js';
import { ObjectFeed } from './object-feed.js';

const connectionsShare = 0.008;
const endpointsShare = 0.002;
/** A fixed limit, whatever the history's size, because the part is read at each start. */
const endpointsBytesMax = 2 * 2 ** 20;

/** Keeps the ready endpoints and the connections of Services. */
export async function keepServices(
  context: KeeperContext,
  api: ApiTransport,
  changes: ChangeLog,
): Promise<Keeper> {
  const { folder } = context;
  const share = Math.min(endpointsShare, endpointsBytesMax / folder.limits.bytesMax);
  const log = await folder.openLog('endpoints', share);
  const store = (record: EndpointRecord) => {
    const head = { fromMs: record.timeMs, toMs: record.timeMs };
    void folder.attempt(() => log.append(head, Buffer.from(`${JSON.stringify(record)}\n`)));
  };
  const endpoints = new EndpointSeries(store);
  for await (const { body } of log.blocks())
    for (const record of parseLines<EndpointRecord>(body)) endpoints.load(record);
  const connections = new ConnectionSeries(
    await folder.openLog('connections', connectionsShare),
    () => undefined,
  );
  const feed = new ObjectFeed(
    context,
    new Client(api),
    [serviceKind, endpointSliceKind],
    ({ object, timeMs, isDeleted }) => {
      if (object.kind === 'Service') endpoints.noteService(keyOf(object), timeMs, isDeleted);
      else endpoints.noteSlice(object as EndpointSlice, timeMs, isDeleted);
    },
  );
  changes.follow((found) => feed.take(found));
  const feeding = feed.run();
  return {
    lanes: { connections },
    methods: {},
    services: async (period) => {
      const points = endpoints.within(period);
      const counts = new Map<string, ConnectionCount[]>([...points.keys()].map((service) => [service, []]));
      for (const { service, ...count } of await connections.within(period)) counts.get(service)?.push(count);
      return [...points].map(([service, own]) => ({
        service,
        endpoints: own,
        connections: counts.get(service) ?? [],
      }));
    },
    close: () => feeding,
  };
}
