import { deploymentKind } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

export const createDeployment: Verb = {
  name: 'create deployment|deploy',
  usage: 'NAME --image=IMAGE [-- COMMAND...]',
  flags: ['--image=IMAGE', '-r, --replicas=COUNT', '--port=PORT', ...writeFlags],
  async run(session) {
    const { args } = session;
    const name = session.newObjectName();
    // This call only throws if the flag is missing. The flag can list several images.
    args.required('image');
    const images = args.list('image');
    if (images.length > 1 && args.command.length > 0)
      throw new KubectlError('cannot specify multiple --image options and command');
    const port = args.integer('port');
    const containers = images.map((image, index) => ({
      name: containerNameOf(image),
      image,
      resources: {},
      command: args.command.length > 0 ? args.command : undefined,
      ports: port !== undefined && port >= 0 && index === 0 ? [{ containerPort: port }] : undefined,
    }));
    const labels = { app: name };
    const spec = {
      replicas: args.integer('replicas') ?? 1,
      selector: { matchLabels: labels },
      strategy: {},
      template: { metadata: { labels }, spec: { containers } },
    };
    await session
      .create(deploymentKind, {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name, labels },
        spec,
        status: {},
      })
      .catch(rethrowAsFailure('create deployment:'));
  },
};

/** Derives a container name from an image: `registry.example/team/my_app:1.2` becomes `my-app`. */
function containerNameOf(image: string): string {
  return image
    .replace(/^.*\/|[:@].*/g, '')
    .replace(/[_.]/g, '-')
    .toLowerCase();
}
