import { type ApiRequest, Client } from '@kubelab/client';
import t from 'tap';
import { gatherEvidence, noRecordedEvidence } from '../src/evidence.js';

t.test('a diagnosis of one object requests selections, until the whole list is cheaper', async (t) => {
  const selectors: unknown[] = [];
  const request = async ({ query }: ApiRequest) => {
    selectors.push(query?.labelSelector ?? query?.fieldSelector ?? 'all');
    return { code: 200, headers: {}, body: new TextEncoder().encode('{"metadata":{},"items":[]}') };
  };
  const client = new Client({
    request,
    stream: () => Promise.reject(new Error('no streams')),
    close: async () => {},
  });
  const evidence = gatherEvidence(client, noRecordedEvidence, 0, { selects: true });
  await evidence.list('Pod', 'shop', { labels: { app: 'web', tier: '1' } });
  for (const name of 'aabcdea') await evidence.list('Pod', 'shop', { name });
  await evidence.list('Service', 'shop', { name: 'a,b' });
  t.strictSame(selectors, [
    'app=web,tier=1',
    'metadata.name=a',
    'metadata.name=b',
    'metadata.name=c',
    'all',
    'all',
  ]);
});
