// npm runs this as `prepare`: after `npm install` here, before `npm pack`, and for everybody who
// installs kubelab from a git URL. `npx --no kubelab` in a checkout runs it too.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { markInstalled, prepare, prepareCluster, root } from './prepare.mjs';

const isInstalling = ['install', 'ci'].includes(process.env.npm_command);
// prepareCluster() builds only what a cluster needs. prepare() also compiles the tests and builds everything
// else.
if (process.env.npm_command === 'exec') prepareCluster();
else if (isInstalling && !existsSync(join(root, 'node_modules/typescript')))
  console.error('kubelab: without the development packages nothing is compiled');
else {
  if (isInstalling) markInstalled();
  prepare();
}
