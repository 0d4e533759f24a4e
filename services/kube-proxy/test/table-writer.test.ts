import { createRealWorld, type World } from '@kubelab/world';
import t from 'tap';
import { TableWriter } from '../src/nftables/table-writer.js';

/** Replaces a chain twice. Returns the verbs of each of these transactions. */
async function replaceChain({ isOldKernel }: { isOldKernel: boolean }): Promise<string[]> {
  const world = createRealWorld({ host: 'test' });
  const transactions: string[] = [];
  const run: World['processes']['run'] = async ({ stdin }) => {
    const verbs = new TextDecoder().decode(stdin).match(/^\w+/gm)?.join(' ') ?? '';
    const exitCode = isOldKernel && verbs.includes('flush delete') ? 1 : 0;
    transactions.push(exitCode === 0 ? verbs : 'rejected');
    return { exitCode, signal: null, stdout: new Uint8Array(), stderr: new Uint8Array(), timedOut: false };
  };
  const writer = new TableWriter({ ...world, processes: { ...world.processes, run } }, 'ip test');
  for (const name of ['a', 'b', 'c'])
    await writer.write({ sets: new Map(), hooks: new Map(), chains: new Map([[name, []]]) });
  return transactions.slice(1);
}

t.test('a change and its cleanup share a transaction', async (t) => {
  t.strictSame(await replaceChain({ isOldKernel: false }), ['add flush delete', 'add flush delete']);
});

t.test('after the kernel has rejected that, the cleanup has its own transaction', async (t) => {
  t.strictSame(await replaceChain({ isOldKernel: true }), [
    'rejected',
    'add flush',
    'delete',
    'add flush',
    'delete',
  ]);
});
