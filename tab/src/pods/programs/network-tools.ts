// Network diagnostic commands of the simulated shell, such as nslookup, dig, ping and nc. A `Task` is a
// simulated process. In the spec string of `Options`, `|` separates aliases, and `=` marks an option that
// takes a value.

import { isIP } from '@kubelab/api';
import type { Answer } from 'dns-packet';
import { ConnectError, returnConnectError } from '../network/contract.js';
import type { Program, Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { Options, parseNumber } from '../system/options.js';
import { printLines, sleep } from '../system/task.js';

/** Matches pod, machine and loopback addresses. */
const pingableAddress = /^(10\.244|192\.168|127)\./;
const recordTypes = ['A', 'AAAA', 'SRV', 'CNAME', 'PTR'] as const;

export const reverseLookupName = (ip: string): string => `${ip.split('.').reverse().join('.')}.in-addr.arpa.`;

export function recordData(answer: Answer): string {
  if (answer.type === 'A' || answer.type === 'AAAA') return answer.data;
  return `${formatAnswer(answer).join('').split(' = ')[1]}.`;
}

function formatAnswer(answer: Answer): string[] {
  switch (answer.type) {
    case 'A':
    case 'AAAA':
      return [`Name:\t${answer.name}`, `Address: ${answer.data}`];
    case 'CNAME':
      return [`${answer.name}\tcanonical name = ${answer.data}`];
    case 'PTR':
      return [`${answer.name}\tname = ${answer.data}`];
    case 'SRV': {
      const { priority, weight, port, target } = answer.data;
      return [`${answer.name}\tservice = ${priority} ${weight} ${port} ${target}`];
    }
    default:
      return [];
  }
}

const nslookup: Program = async (task, args) => {
  const options = new Options(
    args.map((word) => word.replace(/^-(?=\w+=)/, '--')),
    'type|query|q=',
  );
  const { client } = task.system;
  const [name, ...serverArgs] = options.positionals;
  const type = recordTypes.find((recordType) => recordType === (options.text('type') ?? 'A').toUpperCase());
  if (name === undefined || type === undefined)
    throw new ProgramError(`usage: nslookup [-type=${recordTypes.join('|')}] NAME [SERVER]`);
  const servers = serverArgs.length > 0 ? serverArgs : client.nameservers;
  const lookup = await (isIP(name) === 4
    ? client.lookup(reverseLookupName(name), 'PTR', servers)
    : client.lookup(name, type, servers));
  task.signal.throwIfAborted();
  if (lookup.outcome === 'timeout') {
    task.stdout(';; connection timed out; no servers could be reached\n');
    return 1;
  }
  task.stdout(`Server:\t\t${servers[0]}\nAddress:\t${servers[0]}:53\n\n`);
  if (lookup.outcome === 'found') return printLines(task, lookup.answers.flatMap(formatAnswer));
  task.stdout(`** server can't find ${name}: ${lookup.outcome}\n`);
  return 1;
};

/** Like the real dig, it uses the search list only with `+search`. */
const dig: Program = async (task, args) => {
  const { client } = task.system;
  const options = new Options(
    args.filter((word) => !/^[+@]/.test(word)),
    'x t',
  );
  const parseRecordType = (word: string) =>
    recordTypes.find((recordType) => recordType === word.toUpperCase());
  const name = options.positionals.find((word) => parseRecordType(word) === undefined);
  if (name === undefined) throw new ProgramError('usage: dig [@SERVER] [-x] NAME [TYPE] [+short] [+search]');
  const serverArg = args.find((word) => word.startsWith('@'));
  const servers = serverArg ? [serverArg.slice(1)] : client.nameservers;
  const lookup = await (options.has('x')
    ? client.lookup(reverseLookupName(name), 'PTR', servers)
    : client.lookup(
        args.includes('+search') ? name : name.replace(/\.?$/, '.'),
        options.positionals.map(parseRecordType).find(Boolean) ?? 'A',
        servers,
      ));
  task.signal.throwIfAborted();
  if (lookup.outcome === 'timeout') throw new ProgramError('no servers could be reached', 9);
  const answers = lookup.outcome === 'found' ? lookup.answers : [];
  if (args.includes('+short')) return printLines(task, answers.map(recordData));
  const records = answers.map((answer) =>
    [`${answer.name}.`, 'ttl' in answer ? answer.ttl : 0, 'IN', answer.type, recordData(answer)].join('\t'),
  );
  const status = `;; ->>HEADER<<- opcode: QUERY, status: ${lookup.outcome.replace('found', 'NOERROR')}`;
  return printLines(
    task,
    args.includes('+noall')
      ? records
      : [status, '\n;; ANSWER SECTION:', ...records, `\n;; SERVER: ${servers[0]}#53`],
  );
};

async function resolveAddresses(task: Task, name = ''): Promise<{ name: string; data: string }[]> {
  if (isIP(name) !== 0 || name === 'localhost')
    return [{ name, data: name.replace('localhost', '127.0.0.1') }];
  const lookup = await task.system.client.lookup(name, 'A');
  task.signal.throwIfAborted();
  const records =
    lookup.outcome === 'found' ? lookup.answers.flatMap((answer) => (answer.type === 'A' ? answer : [])) : [];
  if (records.length === 0) throw new ProgramError(`bad address '${name}'`);
  return records;
}

/**
 * The simulated network has no ICMP, so ping connects to a closed port and counts a refusal as a reply.
 * Services do not reply.
 */
const ping: Program = async (task, args) => {
  const options = new Options(args, 'c= W=');
  const { client, world } = task.system;
  const host = (await resolveAddresses(task, options.positionals[0]))[0]?.data ?? '';
  // As in BusyBox, a count of 0 means no limit.
  const count = options.number('c', 0) || Number.POSITIVE_INFINITY;
  task.stdout(`PING ${options.positionals[0]} (${host}): 56 data bytes\n`);
  let receivedCount = 0;
  for (let sentCount = 0; sentCount < count; sentCount += 1) {
    if (sentCount > 0) await sleep(task, 1_000);
    const sentAtMs = world.clock.monotonicMs();
    const connectOptions = { timeoutMs: options.number('W', 1) * 1000, signal: task.signal };
    const result = await client.connect({ host, port: 0 }, connectOptions).catch(returnConnectError);
    if (!pingableAddress.test(host) || (result instanceof ConnectError && result.failure !== 'refused'))
      continue;
    receivedCount += 1;
    task.stdout(
      `64 bytes from ${host}: seq=${sentCount} time=${(world.clock.monotonicMs() - sentAtMs).toFixed(3)} ms\n`,
    );
  }
  task.stdout(
    `\n${count} packets transmitted, ${receivedCount} packets received, ${Math.round(100 - (100 * receivedCount) / count)}% packet loss\n`,
  );
  return receivedCount > 0 ? 0 : 1;
};

/** Simulated connections are not byte streams, so nc only tests the port, even without `-z`. */
const nc: Program = async (task, args) => {
  const options = new Options(args, 'z v n w=');
  const [host, port] = options.positionals;
  if (host === undefined) throw new ProgramError('specify a host and a port');
  if (!options.has('z')) task.stderr('The simulated network only tests the port, and sends no data.\n');
  const connectOptions = { timeoutMs: options.number('w', 10) * 1000, signal: task.signal };
  const server = await task.system.client
    .connect({ host, port: parseNumber(port) }, connectOptions)
    .catch(returnConnectError);
  const failure = server instanceof ConnectError ? server.failure : undefined;
  if (failure === 'noName' || failure === 'noDns') throw new ProgramError(`bad address '${host}'`);
  const failureMessages = {
    refused: 'Connection refused',
    reset: 'Connection reset by peer',
    unreachable: 'No route to host',
    timeout: 'Connection timed out',
  };
  if (options.has('v'))
    task.stderr(`${host} (${host}:${port}) ${failure === undefined ? 'open' : failureMessages[failure]}\n`);
  return failure === undefined ? 0 : 1;
};

export const networkTools: Readonly<Record<string, Program>> = {
  nslookup,
  dig,
  ping,
  nc,
  telnet: (task, args) => nc(task, ['-v', ...args]),
  host: async (task, [hostname]) =>
    printLines(
      task,
      (await resolveAddresses(task, hostname)).map(({ name, data }) => `${name} has address ${data}`),
    ),
  getent: async (task, [table = '', hostname]) => {
    if (!table.includes('hosts')) throw new ProgramError("only 'getent hosts NAME' is simulated");
    return printLines(
      task,
      (await resolveAddresses(task, hostname)).map(({ name, data }) => `${data.padEnd(15)} ${name}`),
    );
  },
};
