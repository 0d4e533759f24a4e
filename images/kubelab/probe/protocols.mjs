// The check for each URL scheme.
import { checkAmqp } from './amqp.mjs';
import { checkGrpc } from './grpc.mjs';
import { httpCheck } from './http.mjs';
import { checkMongodb } from './mongodb.mjs';
import { checkMysql } from './mysql.mjs';
import { checkPostgres } from './postgres.mjs';
import { checkRedis } from './redis.mjs';
import { tcpClient } from './tcp.mjs';

/** @type {Record<string, import('./contract.mjs').Check>} */
export const checks = {
  amqp: checkAmqp,
  grpc: checkGrpc,
  http: httpCheck('http:'),
  https: httpCheck('https:'),
  mongodb: checkMongodb,
  mysql: checkMysql,
  postgres: checkPostgres,
  redis: checkRedis,
  tcp: tcpClient({}),
};
