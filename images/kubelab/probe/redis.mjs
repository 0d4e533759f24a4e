// https://redis.io/docs/latest/develop/reference/protocol-spec/
import { exchange, openSocket } from './connection.mjs';
import { NotServingError, unexpectedResponse } from './contract.mjs';

const notServingPattern =
  /^(LOADING|MASTERDOWN|BUSY|CLUSTERDOWN|TRYAGAIN|MISCONF|ERR max number of clients)\b/;

/** @type {import('./contract.mjs').Check} */
export const checkRedis = (target, signal) =>
  exchange(openSocket(target), signal, async (connection) => {
    connection.write('*1\r\n$4\r\nPING\r\n');
    const type = await connection.readText(1);
    if (type !== '+' && type !== '-') throw unexpectedResponse();
    const line = await connection.readLine();
    if (type === '+' && line !== 'PONG') throw unexpectedResponse();
    const reason = notServingPattern.exec(line)?.[0];
    if (reason !== undefined) throw new NotServingError(reason);
  });
