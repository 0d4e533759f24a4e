import { knownKind } from '@kubelab/api';
import { splitKeyValue } from '../arguments.js';
import { KubectlError } from '../contract.js';
import { rethrowAsFailure } from '../errors.js';
import { type Verb, writeFlags } from '../session.js';

export const createIngress: Verb = {
  name: 'create ingress|ing',
  usage: 'NAME --rule=HOST/PATH[*]=SERVICE:PORT[,tls[=SECRET]]',
  flags: [
    '--rule=RULE',
    '--class=NAME',
    '--default-backend=SERVICE:PORT',
    '--annotation=KEY=VALUE',
    ...writeFlags,
  ],
  async run(session) {
    const { args } = session;
    const name = session.newObjectName();
    const rules = args.allValues('rule').map(parseRule);
    const defaultBackendFlag = args.text('default-backend');
    if (rules.length === 0 && defaultBackendFlag === undefined)
      throw new KubectlError(
        'not enough information provided: every ingress has to either specify a default-backend (which catches all traffic) or a list of rules (which catch specific paths)',
      );
    const hostRules = distinct(rules.map(({ host }) => host)).map((host) => ({
      host,
      http: { paths: rules.filter((rule) => rule.host === host).map(({ path }) => path) },
    }));
    // Use only the first TLS rule of each host, and skip it if it has neither a host nor a Secret.
    const tlsRules = rules.filter(
      (rule) =>
        (rule.host ?? rule.secret) && rule === rules.find(({ host, hasTls }) => hasTls && host === rule.host),
    );
    const tls = distinct(tlsRules.map(({ secret }) => secret)).map((secretName) => ({
      secretName,
      hosts: undefinedIfEmpty(
        distinct(tlsRules.flatMap(({ secret, host }) => (secret === secretName ? (host ?? []) : []))),
      ),
    }));
    const spec = {
      ingressClassName: args.text('class'),
      defaultBackend: defaultBackendFlag === undefined ? undefined : parseBackend(defaultBackendFlag),
      rules: undefinedIfEmpty(hostRules),
      tls: undefinedIfEmpty(tls),
    };
    const annotationPairs = args.allValues('annotation').map((pair) => splitKeyValue(pair, 'annotation'));
    const metadata =
      annotationPairs.length === 0 ? { name } : { name, annotations: Object.fromEntries(annotationPairs) };
    await session
      .create(knownKind('networking.k8s.io', 'v1', 'Ingress'), {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'Ingress',
        metadata,
        spec,
        status: { loadBalancer: {} },
      })
      .catch(rethrowAsFailure('create ingress:'));
  },
};

function distinct<T>(values: readonly T[]): T[] {
  return [...new Set(values)];
}

function undefinedIfEmpty<T>(values: readonly T[]): readonly T[] | undefined {
  return values.length === 0 ? undefined : values;
}

function parseRule(text: string) {
  const [, host, path, wildcard, backend, tls, secret] =
    /^([\w*.-]+)?(\/.*?)(\*)?=([\w-]+:[\w-]+)(,tls(?:=([\w.-]+)?)?)?$/.exec(text) ?? [];
  if (backend === undefined)
    throw new KubectlError(
      `rule ${text} is invalid and should be in format host/path=svcname:svcport[,tls[=secret]]`,
    );
  const pathType = wildcard === undefined ? 'Exact' : 'Prefix';
  return {
    host,
    hasTls: tls !== undefined,
    secret,
    path: { path, pathType, backend: parseBackend(backend) },
  };
}

function parseBackend(text: string) {
  const [name, port] = text.split(':');
  if (!port) throw new KubectlError('default-backend should be in format servicename:serviceport');
  return { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } };
}
