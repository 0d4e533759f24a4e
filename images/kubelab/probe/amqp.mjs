// Sends the protocol header, and waits for Connection.Start (AMQP 0-9-1, sections 2.2.4 and 4.2).
import { exchange, openSocket } from './connection.mjs';
import { NotServingError, unexpectedResponse } from './contract.mjs';

const protocolHeader = 'AMQP\0\0\x09\x01';
const methodFrameOnChannelZero = '\x01\0\0';
/** Each is a class ID followed by a method ID. */
const methods = { start: 0x000a_000a, close: 0x000a_0032 };

/** @type {import('./contract.mjs').Check} */
export const checkAmqp = (target, signal) =>
  exchange(openSocket(target), signal, async (connection) => {
    connection.write(protocolHeader);
    const prefix = await connection.readText(3);
    if (prefix === 'AMQ') {
      // An AMQP 1.0 broker responds with its own version. The same version would be an echo.
      if (prefix + (await connection.readText(5)) === protocolHeader) throw unexpectedResponse();
      return;
    }
    if (prefix !== methodFrameOnChannelZero) throw unexpectedResponse();
    const payload = await connection.read((await connection.read(4)).readUInt32BE() + 1);
    const method = payload.readUInt32BE();
    if (method === methods.close) throw new NotServingError(`reply code ${payload.readUInt16BE(4)}`);
    if (method !== methods.start) throw unexpectedResponse();
  });
