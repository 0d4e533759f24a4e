// Checks the health of the whole server: https://github.com/grpc/grpc/blob/master/doc/health-checking.md
import http2 from 'node:http2';
import { openSocket } from './connection.mjs';
import { closedEarly, NotServingError, unexpectedResponse } from './contract.mjs';

const requestHeaders = {
  ':method': 'POST',
  ':path': '/grpc.health.v1.Health/Check',
  'content-type': 'application/grpc',
  te: 'trailers',
};
const emptyMessage = Buffer.alloc(5);
/** The health status follows the message prefix and one field tag. */
const healthOffset = 6;
const healthNames = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
/**
 * Other codes reject only this call: the server has no health service, or wants credentials. That includes
 * UNKNOWN, which results from an authentication interceptor that returns a plain error.
 */
const notServingCodes = new Map([
  ['1', 'CANCELLED'],
  ['4', 'DEADLINE_EXCEEDED'],
  ['8', 'RESOURCE_EXHAUSTED'],
  ['10', 'ABORTED'],
  ['13', 'INTERNAL'],
  ['14', 'UNAVAILABLE'],
  ['15', 'DATA_LOSS'],
]);

/** @type {import('./contract.mjs').Check} */
export async function checkGrpc(target, signal) {
  const { headers, body } = await callHealthService(target, signal);
  const { ':status': status = 200, 'grpc-status': code, 'content-type': contentType } = headers;
  if (code === undefined) {
    if (status !== 200) throw new Error(`status ${status}`);
    const isCutOff = !(':status' in headers) || contentType?.startsWith('application/grpc');
    throw isCutOff ? closedEarly() : unexpectedResponse();
  }
  if (notServingCodes.has(code)) throw new NotServingError(notServingCodes.get(code));
  const health = healthNames[body[healthOffset]] ?? 'UNKNOWN';
  if (code === '0' && health !== 'SERVING') throw new NotServingError(health);
}

/**
 * Returns the headers merged with the trailers, and the start of the body.
 * @param {import('./contract.mjs').Target} target
 * @param {AbortSignal} signal
 */
function callHealthService(target, signal) {
  const socket = openSocket(target);
  const session = http2.connect(`http://${target.url.host}`, { createConnection: () => socket });
  const response = { headers: {}, body: Buffer.alloc(0) };
  return new Promise((resolve, reject) => {
    const onAbort = () => fail(signal.reason);
    function fail(error) {
      reject(withoutHttp2Code(error));
      session.destroy();
      socket.destroy();
    }
    signal.addEventListener('abort', onAbort);
    socket.on('error', fail).on('close', () => signal.removeEventListener('abort', onAbort));
    session
      .on('error', fail)
      .request(requestHeaders)
      .on('error', fail)
      .on('response', (headers) => Object.assign(response.headers, headers))
      .on('trailers', (trailers) => Object.assign(response.headers, trailers))
      .on('data', (chunk) => {
        response.body = Buffer.concat([response.body, chunk]).subarray(0, healthOffset + 1);
      })
      .on('close', () => {
        resolve(response);
        session.close();
      })
      .end(emptyMessage);
  });
}

/** @param {NodeJS.ErrnoException} error */
function withoutHttp2Code(error) {
  if (error.code === 'ERR_HTTP2_ERROR') return unexpectedResponse();
  return String(error.code).startsWith('ERR_') ? (error.cause ?? closedEarly()) : error;
}
