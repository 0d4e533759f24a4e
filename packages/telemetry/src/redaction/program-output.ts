import { createAddressFilter, parseConnectionString } from './connection-strings.js';
import { findRanges, hiddenValue, type Range, redactFreeText } from './credentials.js';
import { listAt, type OutputSource, podContainers, podCredentials } from './pod-secrets.js';
import { SecretIndex } from './value-index.js';
import { findSecretRanges } from './value-search.js';

/**
 * Beyond these sizes, output is not searched for credentials. Everything except `systemPhrases` is hidden
 * instead.
 */
const outputLengthMax = 16_384;
const credentialsLengthMax = 262_144;

/**
 * The prefix that the kubelet adds to a program's output. The prefix is never redacted, because failure
 * diagnosis uses it to recognize Events.
 */
const kubeletPrefix =
  /^(\(combined from similar events\): )?((Readiness|Liveness|Startup) probe (failed|errored( and resulted in unknown state)?|warning): |Error: )?/;
/** Phrases of the kernel, runtimes and probes. They explain most failures and contain no user data. */
const systemPhrases = new RegExp(
  `(${[
    'executable file not found(?: in \\$PATH)?',
    'no such file or directory',
    'permission denied',
    'operation not permitted',
    'exec format error',
    'read-only file system',
    'no space left on device',
    'address already in use',
    'out of memory',
    'HTTP probe failed with statuscode: \\d{3}$',
    'dial tcp [\\d.]{7,15}:\\d{1,5}',
    '(?:connect: )?connection (?:refused|reset by peer)',
    'no route to host',
    'i/o timeout',
    'context deadline exceeded',
    '(?:command )?timed out after \\d{1,9} ms',
    'exited with \\d{1,3}\\b',
  ].join('|')})`,
  'i',
);

/**
 * Redacts what a container, probe, hook or runtime printed. If all credentials of the pod are known, they are
 * masked. Otherwise any word could be a credential, so only system phrases are kept: `exec: "server hunter2":
 * permission denied` becomes `(not kept): permission denied`.
 */
export function redactOutput(text: string, source: OutputSource): string {
  return createOutputRedactor(source)(text);
}

/** Like redactOutput, but indexes the credentials once for many texts. */
export function createOutputRedactor(source: OutputSource): (text: string) => string {
  const credentials = podCredentials(source);
  const isSearchable = credentials !== undefined && credentials.join('').length <= credentialsLengthMax;
  const findCredentials = isSearchable ? createCredentialFinder(credentials) : () => undefined;
  return (text) => {
    const prefix = kubeletPrefix.exec(text)?.[0] ?? '';
    const output = text.slice(prefix.length);
    const ranges = output.length > outputLengthMax ? undefined : findCredentials(output);
    return (
      prefix + (ranges === undefined ? keepSystemPhrases(output, source.pod) : redactFreeText(output, ranges))
    );
  };
}

/** The returned function yields the ranges to mask, or undefined if a text is too ambiguous to search. */
export function createCredentialFinder(
  credentials: readonly string[],
): (text: string) => Range[] | undefined {
  if (credentials.length === 0) return () => [];
  const index = new SecretIndex(credentials);
  const connections = credentials.map(parseConnectionString);
  const addressWords = connections.flatMap((connection) => connection?.addressWords ?? []);
  if (addressWords.length === 0) return (text) => findSecretRanges(text, index);
  const withoutAddresses = createAddressFilter(addressWords);
  // A second search masks an address again if it is also a password, or the value of another Secret key.
  const passwordIndex = new SecretIndex(
    credentials.flatMap((value, position) => connections[position]?.credentials ?? value),
  );
  return (text) => {
    const ranges = findSecretRanges(text, index);
    if (ranges === undefined) return undefined;
    return findSecretRanges(text, passwordIndex)?.concat(withoutAddresses(text, ranges));
  };
}

/** Returns the parts of a text that the kubelet, the kernel or a runtime has worded. */
export function findSystemPhrases(text: string): Range[] {
  return [
    { start: 0, end: kubeletPrefix.exec(text)?.[0].length ?? 0 },
    ...findRanges(text, new RegExp(systemPhrases, 'gi')),
  ];
}

function keepSystemPhrases(output: string, pod: unknown): string {
  // A program name that is written in the pod spec does not come from a Secret.
  const execPhrases = podContainers(pod).map((container) => `exec: "${listAt(container, 'command')[0]}"`);
  const parts = output.split(systemPhrases).map((part, index) => {
    // split() puts the captured system phrases at the odd indexes.
    if (index % 2 === 1) return part;
    if (/^[\s:.]*$/.test(part)) return '';
    return redactFreeText(execPhrases.find((execPhrase) => part.includes(execPhrase)) ?? hiddenValue);
  });
  return parts.filter((part) => part !== '').join(': ');
}
