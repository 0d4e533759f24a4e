// Runs in the namespaces of container-names.test.ts. Prints what clients see with a mock of Docker's DNS.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { codeOf } from '../src/helpers.js';
import { installContainerNameLookup } from '../src/real/container-names.adapter.js';

/**
 * The mock DNS zone: a value N resolves the name to 127.0.0.N. 0 means NXDOMAIN. Other names never get a
 * response.
 */
const zone: Record<string, number> = {
  alive: 2,
  proxy: 0,
  'proxy.corp.test': 3,
  typo: 0,
  'typo.corp.test': 0,
};

const dnsServer = createSocket('udp4', (query, client) => {
  const nameEnd = query.indexOf(0, 12);
  const lastOctet = zone[query.toString('latin1', 13, nameEnd).replace(/[^\w-]/g, '.')];
  if (lastOctet === undefined) return;
  // RFC 1035, section 4.1. The TTL is 600 s, like Docker's.
  const header = [0x81, lastOctet === 0 ? 0x83 : 0x80, 0, 1, 0, lastOctet === 0 ? 0 : 1, 0, 0, 0, 0];
  const answerRecord = lastOctet === 0 ? [] : [0xc0, 12, 0, 1, 0, 1, 0, 0, 2, 88, 0, 4, 127, 0, 0, lastOctet];
  const response = [...query.subarray(0, 2), ...header, ...query.subarray(12, nameEnd + 5), ...answerRecord];
  dnsServer.send(Buffer.from(response), client.port, client.address);
});
await once(dnsServer.bind(53, '127.0.0.1'), 'listening');
await once(createServer((_request, response) => response.end()).listen(80, '0.0.0.0'), 'listening');
installContainerNameLookup();

function tryConnect(host: string): Promise<string | undefined> {
  const socket = connect({ host, port: 80 });
  return once(socket, 'connect').then(() => socket.remoteAddress, codeOf);
}

const deadLookups = Array.from({ length: 16 }, (_, index) => tryConnect(`dead-${index}`));
// Lookups of live names must finish while the lookups of dead names are still pending.
const firstResult = await Promise.race([
  Promise.all([tryConnect('alive'), tryConnect('listed')]),
  ...deadLookups,
]);
const errorCodes = [...new Set(await Promise.all(deadLookups))];
// dead-0 has timed out before, so it gets a shorter timeout than a new name.
const firstFailedName = await Promise.race(
  ['dead-new', 'dead-0'].map((name) => tryConnect(name).then(() => name)),
);
Object.assign(zone, { 'dead-0': 5, alive: 6 });
const results = {
  first: firstResult,
  failures: errorCodes,
  failsFirst: firstFailedName,
  restarted: await tryConnect('dead-0'),
  moved: await tryConnect('alive'),
  searched: await tryConnect('proxy'),
  unknown: await tryConnect('typo'),
  fetched: (await fetch('http://alive/')).status,
};
process.stdout.write(JSON.stringify(results), () => process.exit(0));
