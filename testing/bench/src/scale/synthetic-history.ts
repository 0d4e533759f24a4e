import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { linePrefix } from '@kubelab/history/container-logs';
import { type BlockHead, decodeBlocks, encodeBlock, SegmentLog } from '@kubelab/history-service/storage';
import { createRealWorld } from '@kubelab/world';
import { podsPerService } from './application.js';

const episodeEveryMs = 600_000;
const logEveryMs = 120_000;
const linesPerBlock = 4;
/**
 * The history service stores records in blocks, and blocks in segment files. This count gives files of about
 * 4 MiB.
 */
const blocksPerSegment = 8_000;
const compressedFolders = ['changes', 'decisions'];
const plainFolders = ['steps', 'endpoints', 'logs-components'];
const world = createRealWorld({ host: 'bench' });
const noLimits = { bytesMax: Number.POSITIVE_INFINITY, ageMaxMs: Number.POSITIVE_INFINITY };

/** The name of a pod that has logged only once, at the beginning. */
export const earlyPodName = 'migration-0';

/**
 * A copy of the data directory of the history service (history-0). It records an application's deployment,
 * followed by the "episode": a rollout, a leader crash and a node failure.
 */
export interface Recording {
  readonly directory: string;
  readonly episodeFromMs: number;
  readonly pods: number;
}

/**
 * Generates hours of history for the scale benchmark, by writing a backdated copy of the recorded episode for
 * every ten minutes. history-0 must be stopped.
 */
export async function writeSyntheticHistory(
  recording: Recording,
  directory: string,
  hours: number,
): Promise<void> {
  const historyMs = hours * 3_600_000;
  const resetDirectory = (folder: string) => {
    rmSync(`${directory}/${folder}`, { recursive: true });
    mkdirSync(`${directory}/${folder}`);
    return `${directory}/${folder}`;
  };
  for (const folder of [...compressedFolders, ...plainFolders])
    await repeatEpisode(
      recording,
      folder,
      await SegmentLog.open(world, resetDirectory(folder), noLimits),
      historyMs,
    );
  writePodLogs(recording, resetDirectory('logs-quiet'), historyMs);
  // Only the first incident's file is written. Because that incident is still open, history-0 rebuilds all
  // later incidents from the `steps` folder.
  const incidentChunks = decodeBlocks(readFileSync(`${recording.directory}/incidents/1.incident`)).flatMap(
    ({ head, body }) =>
      encodeBlock(backdateHead(head, historyMs), Buffer.from(backdateText(body.toString(), historyMs))),
  );
  writeFileSync(`${resetDirectory('incidents')}/1.incident`, Buffer.concat(incidentChunks));
}

async function repeatEpisode(
  recording: Recording,
  folder: string,
  target: SegmentLog,
  historyMs: number,
): Promise<void> {
  const isCompressed = compressedFolders.includes(folder);
  const source = await SegmentLog.open(world, `${recording.directory}/${folder}`, noLimits);
  for (let agoMs = historyMs; agoMs >= 0; agoMs -= episodeEveryMs)
    for await (const { head, body } of source.blocks()) {
      const isInEpisode = head.toMs >= recording.episodeFromMs;
      // The oldest copy holds only the deployment that precedes the episode. Every later copy holds only the
      // episode.
      if (agoMs === historyMs ? isInEpisode : !isInEpisode) continue;
      const text = backdateText((isCompressed ? inflateRawSync(body) : body).toString(), agoMs);
      await target.append(backdateHead(head, agoMs), isCompressed ? deflateRawSync(text) : Buffer.from(text));
    }
  await Promise.all([source.close(), target.close()]);
}

/**
 * Subtracts `agoMs` from the timestamps in fields such as `timeMs`, and those at the beginning of log lines.
 */
function backdateText(text: string, agoMs: number): string {
  return text.replace(/(Ms":|\n)(\d{13})/g, (_, prefix, time) => `${prefix}${Number(time) - agoMs}`);
}

function backdateHead(head: BlockHead, agoMs: number): BlockHead {
  return JSON.parse(backdateText(JSON.stringify(head), agoMs));
}

/**
 * Generates log lines, because the benchmark's simulated pods log nothing. Writes whole segment files, which
 * is faster than appending single blocks.
 */
function writePodLogs({ pods, episodeFromMs }: Recording, directory: string, historyMs: number): void {
  const blockCount = (pods * historyMs) / logEveryMs;
  const timeOf = (order: number) => episodeFromMs - historyMs + Math.floor((order * historyMs) / blockCount);
  for (let firstBlock = 0; firstBlock < blockCount; firstBlock += blocksPerSegment) {
    const length = Math.min(blocksPerSegment, blockCount - firstBlock);
    const blocks = Array.from({ length }, (_, index) =>
      buildLogBlock(firstBlock + index, timeOf(firstBlock + index), pods),
    );
    const segmentNumber = String(firstBlock / blocksPerSegment + 1).padStart(10, '0');
    const name = `${segmentNumber}-${timeOf(firstBlock)}-${timeOf(firstBlock + length - 1)}.segment`;
    writeFileSync(`${directory}/${name}`, Buffer.concat(blocks.flat()));
  }
}

function buildLogBlock(order: number, timeMs: number, pods: number): Uint8Array[] {
  const app = `app-${Math.floor((order % pods) / podsPerService)}`;
  const pod = order === 0 ? earlyPodName : `${app}-${order % podsPerService}`;
  const uid = pod.padEnd(36, '0');
  const containerRef = { node: 'hollow-1', namespace: 'default', pod, uid, container: 'main' };
  const origin = { owners: [`deployment/${app}`], labels: { app }, restarts: 0, ...containerRef };
  // The stream 'o' is stdout. One block in 997 has the status 503, for the benchmark's search.
  const line = `${linePrefix(timeMs, 'o')}GET /items/${order} status=${order % 997 === 0 ? 503 : 200}\n`;
  const head = { order, fromMs: timeMs, toMs: timeMs, cursor: { source: uid, run: '0', last: order } };
  return encodeBlock(head, Buffer.from(`${JSON.stringify(origin)}\n${line.repeat(linesPerBlock)}`));
}
