// Like pg_isready, this check sends a StartupMessage, and disconnects when the server asks for a password.
// PostgreSQL does not log that. https://www.postgresql.org/docs/current/protocol-flow.html
import { exchange, openSocket } from './connection.mjs';
import { NotServingError, unexpectedResponse } from './contract.mjs';

const startupMessage = Buffer.from('\0\0\0\0\0\x03\0\0user\0kubelab-probe\0database\0postgres\0\0');
startupMessage.writeInt32BE(startupMessage.length);
const terminateMessage = 'X\0\0\0\x04';
/** SQLSTATE classes: insufficient resources, operator intervention, system error and internal error. */
const notServingCodePattern = /^(53|57|58|XX)/;
/** PgBouncer uses SQLSTATE 08P01 for all errors, including denied logins. */
const poolerFailurePattern =
  /shutting down|no more connections|cannot connect|login has been failing|_timeout|conn crashed|not allow connections/;

/** @type {import('./contract.mjs').Check} */
export const checkPostgres = (target, signal) =>
  exchange(openSocket(target), signal, async (connection) => {
    connection.write(startupMessage);
    for (;;) {
      const type = await connection.readText(1);
      if (!'RENSKZ'.includes(type)) throw unexpectedResponse();
      const body = await connection.read((await connection.read(4)).readInt32BE() - 4);
      if (type === 'E') return checkErrorResponse(body);
      const asksForPassword = type === 'R' && body.readInt32BE() !== 0;
      if (asksForPassword) return;
      if (type === 'Z') return connection.write(terminateMessage);
    }
  });

/** @param {Buffer} body */
function checkErrorResponse(body) {
  const fields = body.toString().split('\0');
  const { C: code, M: message } = Object.fromEntries(fields.map((field) => [field[0], field.slice(1)]));
  if (code === undefined || message === undefined) throw unexpectedResponse();
  if (notServingCodePattern.test(code) || (code === '08P01' && poolerFailurePattern.test(message)))
    throw new NotServingError(message);
}
