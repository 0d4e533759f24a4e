/** Reads the fields of a failover test file that describe the request of its HTTP probe. */
import type { YamlMap } from '@kubelab/api';
import { errorAt, toPlainValue } from '@kubelab/chaos-engine/scenario';
import { dictionary, list, optional, section, text } from './field-types.js';
import { fieldError, stringOf } from './values.js';

/** The probe receives the request as one command-line argument, which Linux limits to 128 KiB. */
const requestBytesMax = 64 * 1024;
/** The characters that header names and values may contain (RFC 9110, sections 5.1 and 5.5). */
const headerNamePattern = /^[-!#$%&'*+.^`|~\w]+$/;
const headerValuePattern = /^[\t -~\u0080-\u00ff]*$/;

const headerField = optional({ type: 'string' }, (node, name) => {
  const value = stringOf(node, name);
  if (headerNamePattern.test(name) && headerValuePattern.test(value)) return value;
  throw errorAt(node, `the header '${name}' has a character that HTTP does not allow`);
});

export const requestFields = {
  method: text('The HTTP method. Default: GET, or POST if there is a body.'),
  headers: dictionary('HTTP request headers.', headerField),
  body: optional(
    {
      type: ['string', 'object', 'array'],
      description: 'The request body. A map or a list is sent as JSON.',
    },
    (node, name) =>
      node.is === 'scalar'
        ? { body: stringOf(node, name), isJson: false }
        : { body: JSON.stringify(toPlainValue(node)), isJson: true },
  ),
  status: optional(
    {
      ...list('The expected status codes. Default: all below 400.', { type: 'integer' }).schema,
      type: ['integer', 'array'],
    },
    (node) => {
      const codes = [toPlainValue(node)].flat();
      if (codes.length > 0 && codes.every((code) => /^[2-5]\d\d$/.test(String(code))))
        return codes.map(Number);
      throw errorAt(node, 'status must be a code from 200 to 599, or a list of codes');
    },
  ),
};
const requestFormat = section(requestFields);

interface HttpRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  readonly statuses: readonly number[] | undefined;
}

export function readHttpRequest(map: YamlMap): HttpRequest {
  const { body, isJson } = requestFormat.read(map, 'body') ?? {};
  const method = requestFormat.read(map, 'method')?.toUpperCase() ?? (body === undefined ? 'GET' : 'POST');
  if (!/^[A-Z]+$/.test(method) || method === 'CONNECT')
    throw fieldError(map, 'method', 'method must be an HTTP method, such as GET or POST');
  const userHeaders = requestFormat
    .read(map, 'headers')
    .map(([name, value]) => [name.toLowerCase(), value] as const);
  const headers = {
    ...(isJson && { 'content-type': 'application/json' }),
    ...Object.fromEntries(userHeaders),
  };
  if (Buffer.byteLength(JSON.stringify([headers, body])) > requestBytesMax)
    throw fieldError(map, 'body', 'headers and body may have 64 KiB in total');
  return { method, headers, body, statuses: requestFormat.read(map, 'status') };
}
