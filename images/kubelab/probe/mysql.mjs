// MySQL and MariaDB block a host after `max_connect_errors` (100) interrupted handshakes. Denied logins do
// not count, so this check always completes a login, as an unknown user without a password.
// https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase.html
import { exchange, openSocket } from './connection.mjs';
import { NotServingError, unexpectedResponse } from './contract.mjs';

const packetTypes = { ok: 0, quit: 1, greeting: 10, authSwitch: 0xfe, error: 0xff };
/** CLIENT_LONG_PASSWORD, CLIENT_PROTOCOL_41, CLIENT_SECURE_CONNECTION and CLIENT_PLUGIN_AUTH. */
const capabilities = 0x1 | 0x200 | 0x8000 | 0x80000;
const utf8Collation = 33;
/** These plugins count an empty response as an interrupted handshake. */
const authResponseBytes = new Map([
  ['sha256_password', 1],
  ['client_ed25519', 64],
]);
const notServingReasons = new Map([
  [1037, 'out of memory'],
  [1040, 'too many connections'],
  [1041, 'out of resources'],
  [1047, 'not ready'],
  [1053, 'shutting down'],
  [1129, 'host is blocked'],
  [1135, 'cannot create a thread'],
  [2003, 'no backend'],
  [3032, 'offline mode'],
]);
/**
 * A frozen server accepts its backlog when it resumes, and would count each closed connection. Handshakes
 * therefore continue after a timeout, even while connecting: the kernel may have just completed the
 * connection. Beyond these limits, the connection is closed.
 */
const lateHandshakesMax = 4_096;
const handshakeMsMax = 900_000;
const lateHandshakes = new Set();

/** @type {import('./contract.mjs').Check} */
export function checkMysql(target, signal) {
  const socket = openSocket(target);
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), handshakeMsMax);
  return new Promise((resolve, reject) => {
    function onTimeout() {
      if (lateHandshakes.size >= lateHandshakesMax) deadline.abort();
      else lateHandshakes.add(socket);
      reject(signal.reason);
    }
    signal.addEventListener('abort', onTimeout);
    exchange(socket, deadline.signal, mysqlHandshake)
      .then(resolve, reject)
      .finally(() => {
        clearTimeout(timer);
        signal.removeEventListener('abort', onTimeout);
        lateHandshakes.delete(socket);
      });
  });
}

/** @param {import('./connection.mjs').Connection} connection */
export async function mysqlHandshake(connection) {
  for (let sequence = 0; ; sequence += 2) {
    const header = await connection.read(4);
    const payload = await connection.read(header.readUIntLE(0, 3));
    const [type] = payload;
    if (type === packetTypes.error) return checkErrorCode(payload.readUInt16LE(1));
    if (sequence === 0 && type !== packetTypes.greeting) throw unexpectedResponse();
    if (type === packetTypes.ok) return connection.write(packet(0, Buffer.of(packetTypes.quit)));
    connection.write(packet(sequence + 1, sequence === 0 ? handshakeResponse() : authResponse(payload)));
  }
}

/** @param {number} code */
function checkErrorCode(code) {
  if (notServingReasons.has(code)) throw new NotServingError(notServingReasons.get(code));
}

function handshakeResponse() {
  const fixedFields = Buffer.alloc(32);
  fixedFields.writeUInt32LE(capabilities);
  fixedFields.writeUInt8(utf8Collation, 8);
  return Buffer.concat([fixedFields, Buffer.from('kubelab-probe\0\0mysql_native_password\0')]);
}

/** @param {Buffer} request */
function authResponse(request) {
  const plugin = request[0] === packetTypes.authSwitch ? request.toString('latin1', 1).split('\0')[0] : '';
  return Buffer.alloc(authResponseBytes.get(plugin) ?? 0);
}

/** @type {(sequence: number, payload: Buffer) => Buffer} */
function packet(sequence, payload) {
  const header = Buffer.of(0, 0, 0, sequence);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}
