import { goJson, secretKind } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { dataFlags, dataUsage, readDataFromFlags, toBase64Data } from '../data-sources.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';
import { readOneFile } from '../user-files.js';

export const createSecret: Verb = {
  name: 'create secret generic',
  usage: dataUsage,
  flags: [...dataFlags, '--type=TYPE', ...writeFlags],
  async run(session) {
    const metadata = { name: session.newObjectName() };
    const data = toBase64Data(await readDataFromFlags(session, 'Secret'));
    await session
      .create(secretKind, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata,
        type: session.args.text('type'),
        data,
      })
      .catch(rethrowAsFailure('create secret'));
  },
};

export const createRegistrySecret: Verb = {
  name: 'create secret docker-registry',
  usage: 'NAME --docker-username=USER --docker-password=PASSWORD [--docker-server=HOST]',
  flags: [
    '--docker-username=USER',
    '--docker-password=PASSWORD',
    '--docker-email=ADDRESS',
    '--docker-server=HOST',
    ...writeFlags,
  ],
  async run(session) {
    const [username, password, email, server = 'https://index.docker.io/v1/'] = [
      'username',
      'password',
      'email',
      'server',
    ].map((name) => session.args.text(`docker-${name}`));
    if (username === undefined || password === undefined)
      throw new KubectlError(
        'either --from-file or the combination of --docker-username, --docker-password and --docker-server is required',
      );
    const auth = Buffer.from(`${username}:${password}`).toString('base64');
    const jsonFields = Object.entries({ username, password, email, auth }).flatMap(([key, value]) =>
      value ? `"${key}":${goJson(value)}` : [],
    );
    const data = toBase64Data([
      ['.dockerconfigjson', Buffer.from(`{"auths":{${goJson(server)}:{${jsonFields}}}}`)],
    ]);
    await session
      .createNamed(secretKind, { type: 'kubernetes.io/dockerconfigjson', data })
      .catch(rethrowAsFailure('create secret'));
  },
};

/** Unlike stock kubectl, this command does not check that the key belongs to the certificate. */
export const createTlsSecret: Verb = {
  name: 'create secret tls',
  usage: 'NAME --cert=FILE --key=FILE',
  flags: ['--cert=FILE', '--key=FILE', ...writeFlags],
  async run(session) {
    const readPemFile = async (flag: string, pemLabel: string) => {
      const { path, bytes } = await readOneFile(session.context, session.args.required(flag));
      if (Buffer.from(bytes).toString().includes(`${pemLabel}-----`)) return bytes;
      throw new UnsupportedUsageError(`${path}, which has no ${pemLabel} in the PEM format`);
    };
    const data = toBase64Data([
      ['tls.crt', await readPemFile('cert', 'CERTIFICATE')],
      ['tls.key', await readPemFile('key', 'PRIVATE KEY')],
    ]);
    await session
      .createNamed(secretKind, { type: 'kubernetes.io/tls', data })
      .catch(rethrowAsFailure('create secret'));
  },
};
