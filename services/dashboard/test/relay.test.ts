import { WireError } from '@kubelab/wire';
import t from 'tap';
import { relay } from '../src/live/relay.js';

t.test('a stream runs as the signed-in user, whichever user the request names', async (t) => {
  const forwardedRequests: unknown[] = [];
  const openStream = (_name: string, _method: string, params: unknown) => {
    forwardedRequests.push(params);
    throw new WireError('unavailable', 'chaos-0 is down');
  };
  const user = { commonName: 'learner', organizations: ['kubelab:operators'] };
  // The browser's request tries to run the lab as admin, through the `as` field.
  relay({ openStream }, 'chaos-0', 'scenario.run', user).onMessage({
    lab: 'ndots',
    as: { commonName: 'admin' },
  });
  t.strictSame(forwardedRequests, [{ lab: 'ndots', as: user }]);
});
