import t from 'tap';
import { defaultDataDirectory } from '../src/cluster/data-directory.js';

/**
 * The default data directory for each way of installing kubelab: a checkout, an npm or pnpm dependency, a
 * global install, and npx. `root` is the package's folder, and `files` are the files that exist.
 */
const cases: [root: string, files: string[], expected: string][] = [
  ['/home/ann/kubelab', [], '/home/ann/kubelab/.kubelab'],
  ['/home/ann/shop/node_modules/kubelab', ['/home/ann/shop/package.json'], '/home/ann/shop/.kubelab'],
  [
    '/home/ann/shop/node_modules/.pnpm/kubelab@1.0.0/node_modules/kubelab',
    ['/home/ann/shop/package.json'],
    '/home/ann/shop/.kubelab',
  ],
  ['/usr/lib/node_modules/kubelab', [], '/home/ann/.kubelab'],
  [
    '/home/ann/.npm/_npx/1f/node_modules/kubelab',
    ['/home/ann/.npm/_npx/1f/package.json'],
    '/home/ann/.kubelab',
  ],
];

for (const [root, files, expected] of cases)
  t.equal(
    defaultDataDirectory({ root, home: '/home/ann', exists: (path) => files.includes(path) }),
    expected,
    root,
  );
