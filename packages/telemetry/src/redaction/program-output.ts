import { hiddenValue, redactFreeText } from './credentials.js';
import { listAt, type OutputSource, podContainers, podCredentials } from './pod-secrets.js';

/** Beyond these sizes, output is treated as if the pod's credentials were unknown. */
const outputLengthMax = 16_384;
const credentialsLengthMax = 262_144;
/** Programs and kubelets truncate and wrap text, so any piece of a credential of this length is masked. */
const pieceLength = 8;

/** The kubelet's introduction. Diagnosis selects Events by it. */
const introduction =
  /^(\(combined from similar events\): )?((Readiness|Liveness|Startup) probe (failed|errored|warning): |Error: )?/;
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
 * Redacts what a container, probe, hook or runtime printed. If all credentials of the pod are known, they
 * are masked. Otherwise any word could be one, so only system phrases are kept:
 * `exec: "server hunter2": permission denied` becomes `(not kept): permission denied`.
 */
export function redactOutput(text: string, source: OutputSource): string {
  const start = introduction.exec(text)?.[0] ?? '';
  const output = text.slice(start.length);
  const credentials = podCredentials(source);
  if (
    credentials === undefined ||
    output.length > outputLengthMax ||
    credentials.join('').length > credentialsLengthMax
  ) {
    return start + keepSystemPhrases(output, source.pod);
  }
  return start + redactFreeText(maskValues(output, credentials));
}

function keepSystemPhrases(output: string, pod: unknown): string {
  // A program name that is written in the pod spec does not come from a Secret.
  const programs = podContainers(pod).map((container) => `exec: "${listAt(container, 'command')[0]}"`);
  const parts = output.split(systemPhrases).map((part, index) => {
    if (index % 2 === 1) return part;
    if (/^[\s:.]*$/.test(part)) return '';
    return redactFreeText(programs.find((program) => part.includes(program)) ?? hiddenValue);
  });
  return parts.filter((part) => part !== '').join(': ');
}

function maskValues(output: string, credentials: readonly string[]): string {
  const isMasked = new Uint8Array(output.length);
  const pieces = new Set<string>();
  for (const form of new Set(credentials.flatMap(printedForms))) {
    const length = Math.min(form.length, pieceLength);
    for (let at = 0; at + length <= form.length; at += 1) pieces.add(form.slice(at, at + length));
  }
  for (const length of new Set([...pieces].map((piece) => piece.length))) {
    for (let at = 0; at + length <= output.length; at += 1) {
      if (pieces.has(output.slice(at, at + length))) isMasked.fill(1, at, at + length);
    }
  }
  let result = '';
  for (let at = 0; at < output.length; at += 1) {
    if (!isMasked[at]) result += output[at];
    else if (!isMasked[at - 1]) result += hiddenValue;
  }
  return result;
}

/** A value as it is, quoted, URL-encoded and in base64, and the values inside a file or URL. */
function printedForms(value: string): string[] {
  const trimmed = value.trim();
  const bytes = Array.from(new TextEncoder().encode(value), (byte) => String.fromCharCode(byte));
  const nested = trimmed.match(/(?<=[=:] ?["']?)[^\s"'=:@/,;]{4,}/g) ?? [];
  return [
    trimmed,
    JSON.stringify(trimmed).slice(1, -1),
    new URLSearchParams({ '': trimmed }).toString().slice(1),
    btoa(bytes.join('')),
    ...nested,
  ].filter((form) => form !== '');
}
