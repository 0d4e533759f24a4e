import { isIP } from '@kubelab/api';
import type { Answer } from 'dns-packet';
import { asFailure, ConnectError } from '../network/contract.js';
import type { Program } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { numberOf, Options } from '../system/options.js';
import { printLines } from '../system/task.js';

const recordTypes = ['A', 'AAAA', 'SRV', 'CNAME', 'PTR'] as const;

function answerText(answer: Answer): string[] {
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
  const [name, ...chosen] = options.words;
  const type = recordTypes.find((known) => known === (options.text('type') ?? 'A').toUpperCase());
  if (name === undefined || type === undefined)
    throw new ProgramError(`usage: nslookup [-type=${recordTypes.join('|')}] NAME [SERVER]`);
  const servers = chosen.length > 0 ? chosen : client.nameservers;
  const reversed = `${name.split('.').reverse().join('.')}.in-addr.arpa.`;
  const lookup = await (isIP(name) === 4
    ? client.lookup(reversed, 'PTR', servers)
    : client.lookup(name, type, servers));
  task.signal.throwIfAborted();
  if (lookup.outcome === 'timeout') {
    task.stdout(';; connection timed out; no servers could be reached\n');
    return 1;
  }
  task.stdout(`Server:\t\t${servers[0]}\nAddress:\t${servers[0]}:53\n\n`);
  if (lookup.outcome === 'found') return printLines(task, lookup.answers.flatMap(answerText));
  task.stdout(`** server can't find ${name}: ${lookup.outcome}\n`);
  return 1;
};

const nc: Program = async (task, args) => {
  const options = new Options(args, 'z v w=');
  const [host, port] = options.words;
  if (host === undefined || !options.has('z')) throw new ProgramError("only 'nc -z HOST PORT' is simulated");
  const patience = { timeoutMs: options.number('w', 10) * 1000, signal: task.signal };
  const server = await task.system.client.connect({ host, port: numberOf(port) }, patience).catch(asFailure);
  const failure = server instanceof ConnectError ? server.failure : undefined;
  if (failure === 'noName' || failure === 'noDns') throw new ProgramError(`bad address '${host}'`);
  const texts = {
    refused: 'Connection refused',
    reset: 'Connection reset by peer',
    unreachable: 'No route to host',
    timeout: 'Connection timed out',
  };
  if (options.has('v'))
    task.stderr(`${host} (${host}:${port}) ${failure === undefined ? 'open' : texts[failure]}\n`);
  return failure === undefined ? 0 : 1;
};

export const networkTools: Readonly<Record<string, Program>> = { nslookup, nc };
