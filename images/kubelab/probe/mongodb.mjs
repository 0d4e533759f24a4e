// Sends `isMaster`, which needs no authentication. Unlike `hello`, every version with OP_MSG (3.6) has it.
// https://www.mongodb.com/docs/manual/reference/mongodb-wire-protocol/
import { exchange, openSocket } from './connection.mjs';
import { NotServingError, unexpectedResponse } from './contract.mjs';

const opMsg = 2013;
const requestId = 1;
const headerBytes = 16;
/** The flags and the section type, which precede the document. */
const preambleBytes = 5;
const unauthorizedCode = 13;

/** `{ isMaster: 1, $db: 'admin' }` in BSON. */
const command = Buffer.from('\0\0\0\0\x10isMaster\0\x01\0\0\0\x02$db\0\x06\0\0\0admin\0\0');
command.writeInt32LE(command.length);
const request = Buffer.concat([Buffer.alloc(headerBytes + preambleBytes), command]);
request.writeInt32LE(request.length, 0);
request.writeInt32LE(requestId, 4);
request.writeInt32LE(opMsg, 12);

/**
 * For each BSON type, returns the size of a value, and the value itself if the check needs that type.
 * @type {Record<number, (bytes: Buffer) => [number, unknown?]>}
 */
const bsonReaders = {
  1: (bytes) => [8, bytes.readDoubleLE()],
  2: (bytes) => [4 + bytes.readUInt32LE(), bytes.toString('utf8', 4, 3 + bytes.readUInt32LE())],
  3: (bytes) => [bytes.readUInt32LE()], // document
  4: (bytes) => [bytes.readUInt32LE()], // array
  5: (bytes) => [5 + bytes.readUInt32LE()], // binary
  7: () => [12], // ObjectId
  8: (bytes) => [1, bytes[0] === 1],
  9: () => [8], // date
  10: () => [0], // null
  16: (bytes) => [4, bytes.readInt32LE()],
  17: () => [8], // timestamp
  18: (bytes) => [8, Number(bytes.readBigInt64LE())],
};

/** @type {import('./contract.mjs').Check} */
export const checkMongodb = (target, signal) =>
  exchange(openSocket(target), signal, async (connection) => {
    connection.write(request);
    const header = await connection.read(headerBytes);
    if (header.readInt32LE(8) !== requestId || header.readInt32LE(12) !== opMsg) throw unexpectedResponse();
    const body = await connection.read(header.readInt32LE() - headerBytes);
    const { ok, code, codeName, ismaster, secondary, arbiterOnly } = topLevelFields(
      body.subarray(preambleBytes),
    );
    if (code === unauthorizedCode) return;
    if (!ok) throw new NotServingError(String(codeName ?? `error ${code}`));
    if (!ismaster && !secondary && !arbiterOnly) throw new NotServingError('neither primary nor secondary');
  });

/** @type {(document: Buffer) => Record<string, unknown>} */
function topLevelFields(document) {
  const fields = [];
  let rest = document.subarray(4);
  while (rest[0] !== 0) {
    const read = bsonReaders[rest[0]];
    const nameEnd = rest.indexOf(0);
    if (read === undefined || nameEnd === -1) throw unexpectedResponse();
    const [size, value] = read(rest.subarray(nameEnd + 1));
    fields.push([rest.toString('utf8', 1, nameEnd), value]);
    rest = rest.subarray(nameEnd + 1 + size);
  }
  return Object.fromEntries(fields);
}
