import type { FieldError } from '../contract.js';
import { fieldErrors } from '../status-errors.js';
import { validateDnsSubdomain } from './formats.js';

/** The address of a webhook, as in the configurations of webhooks and in CustomResourceDefinitions. */
interface ClientConfig {
  readonly url?: string;
  readonly service?: {
    readonly namespace?: string;
    readonly name?: string;
    readonly path?: string;
    readonly port?: number;
  };
}

const formatHint = '; desired format: https://host[/path]';

/** Checks the address of a webhook like k8s.io/apiserver (pkg/util/webhook). */
export function clientConfigErrors({ url, service }: ClientConfig, field: string): FieldError[] {
  if ((url === undefined) === (service === undefined))
    return [fieldErrors.required(field, 'exactly one of url or service is required')];
  return url === undefined ? serviceErrors(service, `${field}.service`) : urlErrors(url, `${field}.url`);
}

function urlErrors(text: string, field: string): FieldError[] {
  const [invalidEscape] = /%(?![\da-f]{2}).{0,2}/i.exec(text.replace(/\?.*/, '')) ?? [];
  if (invalidEscape !== undefined)
    return [
      fieldErrors.required(
        field,
        `url must be a valid URL: parse "${text}": invalid URL escape "${invalidEscape}"${formatHint}`,
      ),
    ];
  const parts = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/([^/?#]*))?[^?#]*(?:\?([^#]*))?(?:#(.*))?$/.exec(
    text,
  );
  const [, scheme = '', authority = '', query = '', fragment = ''] = parts ?? [];
  const atSignIndex = authority.lastIndexOf('@');
  const invalidError = (value: string, detail: string) => fieldErrors.invalid(field, value, detail);
  return [
    ...(scheme.toLowerCase() === 'https'
      ? []
      : [invalidError(scheme, `'https' is the only allowed URL scheme${formatHint}`)]),
    ...(authority.slice(atSignIndex + 1) === ''
      ? [invalidError('', `host must be specified${formatHint}`)]
      : []),
    ...(atSignIndex < 0
      ? []
      : [invalidError(authority.slice(0, atSignIndex), 'user information is not permitted in the URL')]),
    ...(fragment === '' ? [] : [invalidError(fragment, 'fragments are not permitted in the URL')]),
    ...(query === '' ? [] : [invalidError(query, 'query parameters are not permitted in the URL')]),
  ];
}

/**
 * The maximum number of errors for a service reference. Each error repeats the whole URL path, so without a
 * limit many empty segments would fill the memory.
 */
const errorsMax = 10;

function serviceErrors(service: ClientConfig['service'], field: string): FieldError[] {
  const { name = '', namespace = '', path = '', port = 443 } = service ?? {};
  const errors: FieldError[] = [];
  // Kubernetes swaps the paths of these two errors.
  if (namespace === '') errors.push(fieldErrors.required(`${field}.name`));
  if (name === '') errors.push(fieldErrors.required(`${field}.namespace`));
  if (port < 1 || port > 65_535)
    errors.push(
      fieldErrors.invalid(`${field}.port`, port, 'port is not valid: must be between 1 and 65535, inclusive'),
    );
  if (path === '' || path === '/') return errors;
  const reportInvalidPath = (detail: string) =>
    void errors.push(fieldErrors.invalid(`${field}.path`, path, detail));
  if (path === '//') {
    reportInvalidPath('segment[0] may not be empty');
    return errors;
  }
  if (!path.startsWith('/')) reportInvalidPath("must start with a '/'");
  for (const [at, segment] of path.slice(1).replace(/\/$/, '').split('/').entries())
    if (errors.length >= errorsMax) break;
    else if (segment === '') reportInvalidPath(`segment[${at}] may not be empty`);
    else for (const detail of validateDnsSubdomain(segment)) reportInvalidPath(`segment[${at}]: ${detail}`);
  return errors;
}

/** Whether a base64-encoded bundle contains at least one certificate. */
export function isCaBundle(caBundle: string): boolean {
  const pem = Buffer.from(caBundle, 'base64').toString('latin1');
  return /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.test(pem);
}
