// Without root, kube-proxy also serves each port below 1024 on a fallback port that is 61,000 higher.

import t from 'tap';
import { withFallbackPorts } from '../src/rules/fallback-ports.js';

const createListener = (port: number) => ({
  key: `127.96.0.9:${port}`,
  host: '127.96.0.9',
  port,
  service: `default/web:${port}`,
  backends: [],
  affinityMs: undefined,
});

t.test('only privileged Service ports get a fallback, which never replaces a declared port', async (t) => {
  const declaredListeners = [
    ...[80, 443, 1_024, 61_443].map(createListener),
    { ...createListener(81), isHostPort: true as const },
  ];
  t.strictSame(withFallbackPorts(declaredListeners), [
    ...declaredListeners,
    { ...createListener(61_080), service: 'default/web:80' },
  ]);
});
