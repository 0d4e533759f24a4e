// Detects the protocol of a port, with one connection at a time.
import { isIP } from 'node:net';
import tls from 'node:tls';
import { exchange, openSocket } from './connection.mjs';
import { failureMessage, NotServingError, protocolOf, unexpectedResponse } from './contract.mjs';
import { lookup } from './lookup.mjs';
import { mysqlHandshake } from './mysql.mjs';
import { checks } from './protocols.mjs';

/** @typedef {import('./contract.mjs').Target} Target */

const greetingWaitMs = 300;
const guessMsMax = 1_000;
/**
 * The requests that contain line breaks come first. The others would occupy a worker of an HTTP server until
 * they time out. gRPC precedes HTTP, because some servers speak both.
 */
const guesses = ['grpc', 'http', 'redis', 'postgres', 'mongodb', 'amqp', 'https'];
const unreachablePattern = /^(ECONNREFUSED|E(HOST|NET)UNREACH|ENOTFOUND|EAI_)/;

/**
 * Returns the URL's protocol if the server speaks it, and otherwise the detected protocol. Rejects with a
 * failure message if the server is unreachable or does not respond.
 * @type {(target: Target, timeoutMs: number) => Promise<string>}
 */
export async function detectProtocol(target, timeoutMs) {
  const named = protocolOf(target.url);
  if (named !== 'auto' && (await speaks(named, target, timeoutMs))) return named;
  const { protocol, failure } = await awaitGreeting(target, timeoutMs);
  if (protocol !== undefined) return protocol;
  for (const guess of guesses) {
    if (await speaks(guess, target, Math.min(timeoutMs, guessMsMax))) return guess;
  }
  // The failed guesses mean nothing unless the server was responsive both before and after them.
  const last = failure === undefined ? await awaitGreeting(target, timeoutMs) : { failure };
  if (last.failure !== undefined) throw new Error(last.failure);
  return last.protocol ?? 'tcp';
}

/**
 * Identifies a server that speaks first. If no greeting arrives, it continues like the bare TCP check.
 * @type {(target: Target, timeoutMs: number) => Promise<{ protocol?: string, failure?: string }>}
 */
async function awaitGreeting(target, timeoutMs) {
  const signal = AbortSignal.timeout(greetingWaitMs + timeoutMs);
  const socket = openSocket(target);
  let isConnected = false;
  let greeting;
  socket.once('connect', () => {
    isConnected = true;
    setTimeout(() => greeting === undefined && socket.end(), greetingWaitMs);
  });
  socket.once('data', (chunk) => {
    greeting = chunk;
  });
  try {
    await exchange(socket, signal, mysqlHandshake);
    return { protocol: 'mysql' };
  } catch (error) {
    if (error instanceof NotServingError) return { protocol: 'mysql' };
    if (greeting !== undefined) return { protocol: protocolOfGreeting(greeting.toString('latin1')) };
    if (!isConnected) throw new Error(failureMessage(error, signal));
    return socket.readableEnded ? {} : { failure: failureMessage(error, signal) };
  }
}

/**
 * Returns undefined if guessing should continue, as after HTTP/2 settings, or an HTTP or Redis error. A text
 * banner, as in SMTP, SSH or NATS, rules out all guesses.
 * @param {string} greeting
 */
function protocolOfGreeting(greeting) {
  if (/^.\0\0\0\n\d/s.test(greeting)) return 'mysql';
  return /^(?!HTTP|-)[ -~]{4}/.test(greeting) ? 'tcp' : undefined;
}

/** @type {(protocol: string, target: Target, timeoutMs: number) => Promise<boolean>} */
async function speaks(protocol, target, timeoutMs) {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    if (protocol === 'http') {
      // nginx and Go respond to plain HTTP on a TLS port with status 400.
      const status = await exchange(openSocket(target), signal, readHttpStatus);
      return status !== '400' || !(await speaks('https', target, Math.min(timeoutMs, guessMsMax)));
    }
    if (protocol === 'https') await exchange(openTlsSocket(target), signal, readHttpStatus);
    else await checks[protocol](target, signal);
    return true;
  } catch (error) {
    if (unreachablePattern.test(error.code)) throw new Error(error.code);
    return error instanceof NotServingError;
  }
}

/**
 * The request has no Host header, which Redis logs as an attack. It is not a GET, to which MongoDB responds
 * in HTTP.
 * @param {import('./connection.mjs').Connection} connection
 */
async function readHttpStatus(connection) {
  connection.write('OPTIONS / HTTP/1.0\r\n\r\n');
  if ((await connection.readText(5)) !== 'HTTP/') throw unexpectedResponse();
  return (await connection.readLine()).split(' ')[1];
}

/** @param {Target} target */
function openTlsSocket({ url, host, port }) {
  const servername = isIP(url.hostname) || url.hostname.startsWith('[') ? undefined : url.hostname;
  return tls.connect({ host, port, lookup, servername, rejectUnauthorized: false });
}
