import { createServer } from 'node:net';
import { subnetClaimAddress } from '@kubelab/topology';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { startCluster } from '../src/index.js';
import { takeSubnet } from '../src/subnets.js';

const { random } = createRealWorld({ host: 'test' });

t.test(
  'each cluster gets a different subnet until all 31 are taken, and then subnets are shared',
  async (t) => {
    const taken = new Set<string>();
    const claimSubnet = async ({ host }: { host: string }) => {
      if (taken.has(host)) return undefined;
      taken.add(host);
      return () => void taken.delete(host);
    };
    const subnets = [];
    for (let count = 0; count < 31; count += 1) subnets.push(await takeSubnet({ random }, claimSubnet));
    t.equal(new Set(subnets.map((subnet) => subnet.podCidr(1))).size, 31);
    const shared = await takeSubnet({ random }, claimSubnet);
    shared.release();
    t.equal(taken.size, 31, 'releasing a shared subnet keeps the claim of the first cluster');
    subnets[5]?.release();
    t.equal((await takeSubnet({ random }, claimSubnet)).podCidr(1), subnets[5]?.podCidr(1));
  },
);

t.test('an embedded cluster claims its subnet until it stops', async (t) => {
  const unclaimedAddresses = async () => {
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
  const freeBefore = await unclaimedAddresses();
  const cluster = await startCluster();
  const freeWhileRunning = await unclaimedAddresses();
  // Other clusters may start and stop at the same time.
  const taken = freeBefore.filter((host) => !freeWhileRunning.includes(host));
  t.ok(taken.length > 0);
  await cluster.stop();
  const freeAfter = await unclaimedAddresses();
  t.ok(taken.some((host) => freeAfter.includes(host)));
});
