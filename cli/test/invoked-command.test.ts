import t from 'tap';
import { adaptQuotedCommands } from '../src/cluster/data-directory.js';
import { invokedCommand } from '../src/host/invoked-command.js';

const npx = 'npx --no -- kubelab';
const inCheckout = { npm_package_name: 'kubelab', npm_package_json: '/shop/package.json' };
const makeHost = (cliEntry: string, env: Readonly<Record<string, string>>) => ({
  cliEntry,
  env,
  dataDirectory: '/shop/.kubelab',
  resolvePath: () => '/shop',
});

t.test('hints repeat the command that the user typed', async (t) => {
  for (const [entry, env, command] of [
    ['/usr/bin/kubelab', { PATH: '/bin:/usr/bin' }, 'kubelab'],
    ['/shop/node_modules/.bin/kubelab', { PATH: '/shop/node_modules/.bin:/bin' }, npx],
    ['/shop/node_modules/.bin/kubelab', { PATH: '/bin' }, './node_modules/.bin/kubelab'],
    ['/shop/dist/kubelab.mjs', { ...inCheckout, npm_lifecycle_event: 'start' }, './kubelab'],
    [
      '/shop/dist/kubelab.mjs',
      { ...inCheckout, npm_lifecycle_event: 'npx', INIT_CWD: '/shop/docs' },
      '../kubelab',
    ],
    ['/my lab/cli/bin/kubelab.mjs', {}, "node '/my lab/cli/bin/kubelab.mjs'"],
    ['/kubelab/dist/kubelab.mjs', { KUBELAB_COMMAND: '../kubelab' }, '../kubelab'],
  ] as const)
    t.equal(invokedCommand(makeHost(entry, env)), command);
});

t.test("a suggested npx command puts kubelab's flags after `--`, so that npx ignores them", async (t) => {
  const host = makeHost('/shop/node_modules/.bin/kubelab', { PATH: '/shop/node_modules/.bin' });
  t.equal(
    adaptQuotedCommands(host, '/shop/.kubelab-a', "see 'kubelab status'"),
    `see '${npx} --name a status'`,
  );
});
