import { isObject, objectPath, serviceAccountKind } from '@kubelab/api';
import { rethrowAsFailure } from '../errors.js';
import type { Verb } from '../session.js';
import { requireName } from '../targets.js';

export const createToken: Verb = {
  name: 'create token',
  usage: 'SERVICE_ACCOUNT [--duration=1h]',
  flags: ['--duration=DURATION', '--audience=NAME'],
  async run(session) {
    const { args, namespace } = session;
    requireName(session.newObjectName());
    const spec = {
      audiences: args.allValues('audience'),
      expirationSeconds: (args.durationMs('duration') ?? 0) / 1000 || undefined,
    };
    const { status } = await session
      .requestObject({
        method: 'POST',
        path: `${objectPath(serviceAccountKind, namespace, session.newObjectName())}/token`,
        body: Buffer.from(
          JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec }),
        ),
      })
      .catch(rethrowAsFailure('create token:'));
    const { terminal } = session.context;
    // A trailing newline is added only on a terminal, so that piped output contains only the token.
    terminal.write(
      Buffer.from(`${isObject(status) ? status.token : ''}${terminal.columns === undefined ? '' : '\n'}`),
    );
  },
};
