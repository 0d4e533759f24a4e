// Each in-process cluster reserves one of 31 loopback subnets for its pods. The cluster claims a subnet by
// listening on one of its addresses.

import { createServer } from 'node:net';
import { subnetClaimAddress } from '@kubelab/topology';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { startCluster } from '../src/index.js';
import { reserveSubnet } from '../src/subnets.js';

const { random } = createRealWorld({ host: 'test' });

t.test(
  'each cluster gets a different subnet until all 31 are taken, and then subnets are shared',
  async (t) => {
    const claimedHosts = new Set<string>();
    const claimSubnet = async ({ host }: { host: string }) => {
      if (claimedHosts.has(host)) return undefined;
      claimedHosts.add(host);
      return () => void claimedHosts.delete(host);
    };
    const subnets = [];
    for (let count = 0; count < 31; count += 1) subnets.push(await reserveSubnet({ random }, claimSubnet));
    t.equal(new Set(subnets.map((subnet) => subnet.podCidr(1))).size, 31);
    const sharedSubnet = await reserveSubnet({ random }, claimSubnet);
    sharedSubnet.release();
    t.equal(claimedHosts.size, 31, 'releasing a shared subnet keeps the claim of the first cluster');
    subnets[5]?.release();
    t.equal((await reserveSubnet({ random }, claimSubnet)).podCidr(1), subnets[5]?.podCidr(1));
  },
);

t.test('an embedded cluster claims its subnet until it stops', async (t) => {
  const findUnclaimedHosts = async () => {
    const canListen = (host: string, port: number) =>
      new Promise<boolean>((resolve) => {
        const server = createServer();
        server.once('error', () => resolve(false));
        server.listen({ host, port }, () => server.close(() => resolve(true)));
      });
    const addresses = Array.from({ length: 31 }, (_, subnet) => subnetClaimAddress(subnet));
    const results = await Promise.all(addresses.map(({ host, port }) => canListen(host, port)));
    return addresses.filter((_, index) => results[index]).map(({ host }) => host);
  };
  const freeBefore = await findUnclaimedHosts();
  const cluster = await startCluster();
  const freeWhileRunning = await findUnclaimedHosts();
  // Other clusters may start and stop at the same time.
  const claimedHosts = freeBefore.filter((host) => !freeWhileRunning.includes(host));
  t.ok(claimedHosts.length > 0);
  await cluster.stop();
  const freeAfter = await findUnclaimedHosts();
  t.ok(claimedHosts.some((host) => freeAfter.includes(host)));
});
