import { deflateSync, Inflate } from 'fflate';
import { isInput, isNonNegativeInteger, runLimits, TabError, type TimedInput } from './inputs.js';

/**
 * A point in time in a simulation run, with everything needed to replay the run up to there. A shareable link
 * encodes it as `1~VERSION~BUILD~SEED~TIME~HASH~INPUTS`. INPUTS is the JSON `[[microseconds since the
 * previous input, input], ...]`, deflated, in base64url.
 */
export interface ReplayPoint {
  readonly version: string;
  readonly build: string;
  readonly seed: number;
  readonly atUs: number;
  /** The hash of all network messages so far, which a replay must reproduce. Empty if it is not known. */
  readonly hash: string;
  readonly inputs: readonly TimedInput[];
}

const formatVersion = '1';
export const linkLengthMax = 1_000_000;
/** Allows 16 extra bytes per input for its time and brackets. */
const jsonBytesMax = runLimits.inputBytesMax + 16 * runLimits.inputsMax;
/**
 * Links are decompressed in chunks, so that an oversized link is rejected early. One chunk expands to at most
 * about 1 MiB.
 */
const chunkBytes = 1_024;
const linkPattern = /^1~([\w.+-]{1,32})~(\w{1,32})~(\d{1,10})~(\d{1,15})~([0-9a-f]{8}|)~([\w-]+)$/;

/** Rewinds a replay point to `atUs`, and drops the inputs at or after that time. */
export function replayPointBefore(point: ReplayPoint, atUs: number): ReplayPoint {
  return { ...point, atUs, hash: '', inputs: point.inputs.filter((input) => input.atUs < atUs) };
}

/** Caches the encoded inputs, because a link's time changes much more often than its inputs. */
const packedInputsCache = new WeakMap<ReplayPoint['inputs'], string>();

export function encodeReplayPoint({ version, build, seed, atUs, hash, inputs }: ReplayPoint): string {
  const text = packedInputsCache.get(inputs) ?? compressInputs(inputs);
  packedInputsCache.set(inputs, text);
  return [formatVersion, version, build, seed, atUs, hash, text].join('~');
}

function compressInputs(inputs: ReplayPoint['inputs']): string {
  const pairs = inputs.map(({ atUs, input }, index) => [atUs - (inputs[index - 1]?.atUs ?? 0), input]);
  return Buffer.from(deflateSync(Buffer.from(JSON.stringify(pairs)), { level: 9 })).toString('base64url');
}

/** The text is untrusted. Throws TabError. */
export function decodeReplayPoint(text: string): ReplayPoint {
  if (text.length > linkLengthMax) throw linkTooLargeError(`${linkLengthMax} characters`);
  if (/^\d+~/.test(text) && !text.startsWith(`${formatVersion}~`))
    throw new TabError('This link was made by a newer version of kubelab, and this site cannot read it.');
  const [, version = '', build = '', seed, time, hash = '', data] = linkPattern.exec(text) ?? [];
  if (data === undefined) throw damagedLinkError();
  const atUs = Number(time);
  if (atUs > runLimits.runUsMax) throw linkTooLargeError(`${runLimits.runUsMax / 3_600e6} hours`);
  return {
    version,
    build,
    seed: Number(seed),
    atUs,
    hash,
    inputs: parseInputs(decompressInputs(data), atUs),
  };
}

function decompressInputs(data: string): unknown {
  const compressedBytes = Buffer.from(data, 'base64url');
  const chunks: Uint8Array[] = [];
  let totalBytes = 0;
  const inflate = new Inflate((chunk) => {
    totalBytes += chunk.length;
    if (totalBytes > jsonBytesMax) throw linkTooLargeError(`${runLimits.inputBytesMax / 1024} KiB of inputs`);
    chunks.push(chunk);
  });
  try {
    for (let at = 0; at < compressedBytes.length; at += chunkBytes)
      inflate.push(compressedBytes.subarray(at, at + chunkBytes), at + chunkBytes >= compressedBytes.length);
    return JSON.parse(Buffer.concat(chunks).toString());
  } catch (error) {
    throw error instanceof TabError ? error : damagedLinkError(error);
  }
}

function parseInputs(pairs: unknown, endUs: number): TimedInput[] {
  if (!Array.isArray(pairs)) throw damagedLinkError();
  if (pairs.length > runLimits.inputsMax) throw linkTooLargeError(`${runLimits.inputsMax} inputs`);
  let atUs = 0;
  return pairs.map((pair: unknown) => {
    const [delayUs, input]: unknown[] = Array.isArray(pair) ? pair : [];
    if (!isNonNegativeInteger(delayUs) || !isInput(input) || atUs + delayUs > endUs) throw damagedLinkError();
    atUs += delayUs;
    return { atUs, input };
  });
}

function damagedLinkError(cause?: unknown): TabError {
  return new TabError('This link is damaged. Perhaps only a part of it was copied.', { cause });
}

function linkTooLargeError(limit: string): TabError {
  return new TabError(`This link is too large. A link holds at most ${limit}.`);
}
