// The `openssl` command of the simulated shell. It supports what tutorials about Secrets need: random
// passwords and self-signed certificates. In the spec string of `Options`, `|` separates aliases, and `=`
// marks an option that takes a value.

import type { Program } from '../../system/contract.js';
import { ProgramError } from '../../system/errors.js';
import { Options, parseNumber } from '../../system/options.js';
import { printLines, resolvePath } from '../../system/task.js';
import { createCertificatePem, encodeKeyPem } from './certificate.js';
import { generateKey } from './rsa.js';

/** The limit for the number of random bytes, and for the days of validity. */
const countMax = 100_000;
const usage = `only these forms are simulated:
  openssl rand -hex|-base64 BYTES
  openssl req -x509 -nodes -subj /CN=NAME [-newkey rsa:2048|3072|4096] [-days DAYS]
    [-keyout FILE] [-out FILE] [-addext subjectAltName=DNS:NAME,...]`;

export const openssl: Program = (task, [verb, ...args]) => {
  const longOptions = args.map((word) => word.replace(/^-(?=\w)/, '--'));
  if (verb === 'rand') return rand(task, longOptions);
  if (verb === 'req' && longOptions.includes('--x509')) return selfSign(task, longOptions);
  throw new ProgramError(usage);
};

const rand: Program = (task, args) => {
  const options = new Options(args, 'hex base64');
  if (options.has('hex') === options.has('base64')) throw new ProgramError(usage);
  const bytes = Buffer.from(task.system.world.random.bytes(parseCount(options.positionals[0])));
  if (options.has('hex')) return printLines(task, [bytes.toString('hex')]);
  return printLines(task, bytes.toString('base64').match(/.{1,64}/g) ?? []);
};

const selfSign: Program = (task, args) => {
  const options = new Options(args, 'x509 new nodes|noenc sha256 days= newkey= keyout= out= subj= addext=');
  const { world, files } = task.system;
  const subject = options.text('subj');
  const [, keyBits] = /^rsa:(2048|3072|4096)$/.exec(options.text('newkey') ?? 'rsa:2048') ?? [];
  if (!options.has('nodes') || !subject || keyBits === undefined) throw new ProgramError(usage);
  const hosts = options.all('addext').flatMap(parseAltNames);
  const nowMs = world.clock.nowMs();
  const notAfter = new Date(nowMs + parseCount(options.text('days') ?? '30') * 86_400_000);
  const key = generateKey(world.random, Number(keyBits));
  const certificate = createCertificatePem(key, { subject, hosts, validity: [new Date(nowMs), notAfter] });
  const [keyFile = 'privkey.pem', certificateFile] = [options.text('keyout'), options.text('out')];
  files.write(resolvePath(task, keyFile), encodeKeyPem(key));
  if (certificateFile === undefined) task.stdout(certificate);
  else
    files.write(
      resolvePath(task, certificateFile),
      certificateFile === keyFile ? encodeKeyPem(key) + certificate : certificate,
    );
  task.stderr('This key is predictable. Use it only in this simulated cluster.\n');
  return 0;
};

function parseAltNames(extension: string): string[] {
  const [prefix, ...hosts] = extension.replaceAll(' ', '').split(/,?DNS:/);
  if (prefix !== 'subjectAltName=' || hosts.some((host) => !/^[\w*.-]+$/.test(host)))
    throw new ProgramError(usage);
  return hosts;
}

function parseCount(text: string | undefined): number {
  const count = parseNumber(text);
  if (Number.isInteger(count) && count > 0 && count <= countMax) return count;
  throw new ProgramError(`'${text}' is not a whole number from 1 to ${countMax}`);
}
