import { asFailure, ConnectError, type Server } from '../network/contract.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError, textLengthMax } from '../system/errors.js';
import { Options } from '../system/options.js';
import { printLines, sleep } from '../system/task.js';
import { listen, untilTerminated } from './serve.js';

const redisPort = 6379;
const postgresPort = 5432;
const postgresStartMs = 2_000;
const connectMs = 3_000;

function redisReply(
  values: Map<string, string>,
  [name = '', key = '', value = '']: readonly string[],
): string {
  const set = (text: string, reply: string) => {
    if ([...values].join().length + key.length + text.length > textLengthMax)
      return 'OOM command not allowed';
    values.set(key, text);
    return reply;
  };
  switch (name.toUpperCase()) {
    case 'PING':
      return 'PONG';
    case 'GET':
      return values.get(key) ?? '';
    case 'SET':
      return set(value, 'OK');
    case 'DEL':
      return values.delete(key) ? '1' : '0';
    case 'INCR': {
      const next = Number(values.get(key) ?? 0) + 1;
      return Number.isSafeInteger(next)
        ? set(String(next), String(next))
        : 'ERR value is not an integer or out of range';
    }
    default:
      return 'ERR the simulated server has PING, GET, SET, DEL and INCR';
  }
}

export const redisServer: Program = (task, args) => {
  const port = args.includes('--port') ? Number(args[args.indexOf('--port') + 1]) : redisPort;
  const values = new Map<string, string>();
  listen(task, port, { redis: (command) => redisReply(values, command) });
  printLines(task, [
    `Redis (simulated, without persistence) on port ${port}`,
    'Ready to accept connections tcp',
  ]);
  return untilTerminated(task);
};

async function connect(
  task: Task,
  options: Options,
  portDefault: number,
): Promise<{ readonly address: string; readonly server: Server | undefined }> {
  const target = { host: options.text('h') ?? '127.0.0.1', port: options.number('p', portDefault) };
  const server = await task.system.client
    .connect(target, { timeoutMs: connectMs, signal: task.signal })
    .catch(asFailure);
  return {
    address: `${target.host}:${target.port}`,
    server: server instanceof ConnectError ? undefined : server,
  };
}

export const redisCli: Program = async (task, args) => {
  const options = new Options(args, 'h= p=');
  const { address, server } = await connect(task, options, redisPort);
  if (server?.redis === undefined) throw new ProgramError(`Could not connect to Redis at ${address}`);
  return printLines(task, [server.redis(options.words)]);
};

export const postgres: Program = async (task) => {
  if (
    !['POSTGRES_PASSWORD', 'POSTGRES_PASSWORD_FILE', 'POSTGRES_HOST_AUTH_METHOD'].some((name) =>
      task.env.get(name),
    )
  ) {
    task.stderr(
      'Error: Database is uninitialized and superuser password is not specified.\nSet POSTGRES_PASSWORD.\n',
    );
    return 1;
  }
  const terminated = untilTerminated(task);
  task.stderr('LOG:  starting PostgreSQL (simulated, without SQL)\n');
  await sleep(task, postgresStartMs);
  listen(task, postgresPort, {});
  task.stderr('LOG:  database system is ready to accept connections\n');
  return terminated;
};

export const pgIsReady: Program = async (task, args) => {
  const { address, server } = await connect(
    task,
    new Options(args, 'h|host= p|port= U|username= d|dbname='),
    postgresPort,
  );
  task.stdout(`${address} - ${server === undefined ? 'no response' : 'accepting connections'}\n`);
  return server === undefined ? 2 : 0;
};
