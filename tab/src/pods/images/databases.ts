// Minimal imitations of Redis, MySQL, PostgreSQL and their client tools, for simulated pods. A `Task` is a
// simulated process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that
// takes a value.

import { ConnectError, returnConnectError, type Server } from '../network/contract.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError, textLengthMax } from '../system/errors.js';
import { Options } from '../system/options.js';
import { linesOf } from '../system/pipe.js';
import { printLines, resolvePath, sleep } from '../system/task.js';
import { Tty } from '../system/tty.js';
import { matchesWildcards } from '../system/wildcards.js';
import { listen, waitForSigterm } from './serve.js';

const redisPort = 6379;
const postgresPort = 5432;
const postgresStartMs = 2_000;
const connectTimeoutMs = 3_000;

function runRedisCommand(
  values: Map<string, string>,
  [name = '', key = '', value = '']: readonly string[],
): string {
  const storeValue = (text: string, reply: string) => {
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
      return storeValue(value, 'OK');
    case 'KEYS':
      return [...values.keys()].filter((storedKey) => matchesWildcards(key, storedKey)).join('\n');
    case 'DEL':
      return values.delete(key) ? '1' : '0';
    case 'INCR': {
      const nextValue = Number(values.get(key) ?? 0) + 1;
      return Number.isSafeInteger(nextValue)
        ? storeValue(String(nextValue), String(nextValue))
        : 'ERR value is not an integer or out of range';
    }
    default:
      return 'ERR the simulated server supports only PING, GET, SET, DEL, INCR, KEYS and CONFIG GET';
  }
}

export const redisServer: Program = (task, args) => {
  const port = args.includes('--port') ? Number(args[args.indexOf('--port') + 1]) : redisPort;
  const values = new Map<string, string>();
  const configText = `maxmemory 0\nmaxmemory-policy noeviction\n${task.system.files.read(resolvePath(task, args[0] ?? '')) ?? ''}`;
  const getSetting = (name = '') =>
    configText
      .split('\n')
      .findLast((line) => line.startsWith(`${name} `))
      ?.replace(' ', '\n') ?? '';
  listen(task, port, {
    redis: (command) =>
      /^config get /i.test(command.join(' ')) ? getSetting(command[2]) : runRedisCommand(values, command),
  });
  printLines(task, [
    `Redis (simulated, without persistence) on port ${port}`,
    'Ready to accept connections tcp',
  ]);
  return waitForSigterm(task);
};

async function connect(
  task: Task,
  options: Options,
  defaultPort: number,
): Promise<{ readonly address: string; readonly server: Server | undefined }> {
  const target = { host: options.text('h') ?? '127.0.0.1', port: options.number('p', defaultPort) };
  const server = await task.system.client
    .connect(target, { timeoutMs: connectTimeoutMs, signal: task.signal })
    .catch(returnConnectError);
  return {
    address: `${target.host}:${target.port}`,
    server: server instanceof ConnectError ? undefined : server,
  };
}

export const redisCli: Program = async (task, args) => {
  const options = new Options(args, 'h= p=');
  const { address, server } = await connect(task, options, redisPort);
  if (server?.redis === undefined) throw new ProgramError(`Could not connect to Redis at ${address}`);
  await server.whenRunning?.();
  if (options.positionals.length > 0) return printLines(task, [server.redis(options.positionals)]);
  const prompt = task.stdin instanceof Tty ? `${address}> ` : '';
  task.stdout(prompt);
  for await (const line of linesOf(task.stdin)) {
    if (/^(exit|quit)$/i.test(line.trim())) break;
    const words = line.match(/"[^"]*"|\S+/g)?.map((word) => word.replaceAll('"', ''));
    await server.whenRunning?.();
    task.stdout(words ? `${server.redis(words)}\n${prompt}` : prompt);
  }
  return 0;
};

/** A server that only accepts connections. */
export const acceptOnlyServer =
  (port: number): Program =>
  (task) => {
    listen(task, port, {});
    task.stdout(`ready for connections on port ${port} (simulated; queries are not supported)\n`);
    return waitForSigterm(task);
  };

export const mysqld: Program = (task, args) => {
  if (
    [...task.env].some(
      ([name, value]) => value && /^(MYSQL|MARIADB)_(ROOT|RANDOM_ROOT|ALLOW_EMPTY\w*)_PASSWORD/.test(name),
    )
  )
    return acceptOnlyServer(3306)(task, args);
  throw new ProgramError(
    'Database is uninitialized and password option is not specified. Set MYSQL_ROOT_PASSWORD.',
  );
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
  const termination = waitForSigterm(task);
  task.stderr('LOG:  starting PostgreSQL (simulated, without SQL)\n');
  await sleep(task, postgresStartMs);
  listen(task, postgresPort, {});
  task.stderr('LOG:  database system is ready to accept connections\n');
  return termination;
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
