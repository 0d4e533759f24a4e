import { serviceKind } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

const buildServiceVerb = (type: string, extraFlags: readonly string[]): Verb => ({
  name: `create service|svc ${type.toLowerCase()}`,
  usage: type === 'ExternalName' ? 'NAME --external-name=HOST' : 'NAME --tcp=PORT[:TARGET_PORT]',
  flags: ['--tcp=PORT:TARGET_PORT', ...extraFlags, ...writeFlags],
  async run(session) {
    const { args } = session;
    const name = session.newObjectName();
    const clusterIP = args.text('clusterip');
    const externalName = type === 'ExternalName' ? args.required('external-name') : undefined;
    const ports = args
      .list('tcp')
      .map((text) => ({ ...parsePort(text), nodePort: args.integer('node-port') || undefined }));
    if (ports.length === 0 && clusterIP !== 'None' && externalName === undefined)
      throw new KubectlError('at least one tcp port specifier must be provided');
    const labels = { app: name };
    const spec = {
      type,
      clusterIP,
      externalName,
      selector: labels,
      ports: ports.length > 0 ? ports : undefined,
    };
    await session
      .createNamed(serviceKind, { metadata: { name, labels }, spec, status: { loadBalancer: {} } })
      .catch(rethrowAsFailure(`create ${type} service:`));
  },
});

function parsePort(text: string) {
  const [, port, target = port] = /^([1-9]\d*)(?::([a-z\d-]+))?$/.exec(text) ?? [];
  if (port === undefined)
    throw new UnsupportedUsageError(`--tcp=${text}, which must be PORT or PORT:TARGET_PORT, such as 80:8080`);
  return {
    name: text.replace(':', '-'),
    port: Number(port),
    protocol: 'TCP',
    targetPort: Number(target) || target,
  };
}

export const createServiceVerbs: readonly Verb[] = [
  buildServiceVerb('ClusterIP', ['--clusterip=ADDRESS']),
  buildServiceVerb('NodePort', ['--node-port=NUMBER']),
  buildServiceVerb('LoadBalancer', []),
  buildServiceVerb('ExternalName', ['--external-name=HOST']),
];
