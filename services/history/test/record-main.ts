// Converts the history of a real cluster to a fixture that recordings.test.ts replays. Arguments: the data
// folder of history-0, FILE.json.gz, [compose].
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { StepRecord } from '@kubelab/telemetry';
import type { Evidence } from '../src/incidents/model/evidence.js';
import type { BackendRecord } from '../src/services/backend-series.js';
import type { ConnectionRecord } from '../src/services/connection-series.js';
import type { EndpointRecord } from '../src/services/endpoint-series.js';
import { decodeBlocks, parseLines } from '../src/storage/block.js';

const [folder, outputPath, environment] = process.argv.slice(2);
if (outputPath === undefined) throw new Error('usage: record-main.js HISTORY_FOLDER FILE.json.gz [compose]');

function readLogRecords<Line>(logName: string): Line[] {
  return readdirSync(`${folder}/${logName}`)
    .filter((name) => /\.(open|segment)$/.test(name))
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    .flatMap((name) => decodeBlocks(readFileSync(`${folder}/${logName}/${name}`)))
    .flatMap(({ body }) => parseLines<Line>(body));
}

const records = readLogRecords<StepRecord>('steps');
const samples = readLogRecords<ConnectionRecord>('connections').sort((a, b) => a.fromMs - b.fromMs);
const endpointRecords = readLogRecords<EndpointRecord | BackendRecord>('endpoints');
const endpoints = endpointRecords.filter((point) => 'ready' in point);
const backends = endpointRecords.filter((point) => 'pods' in point);
const isForService = (name: string) => (record: { readonly service: string }) => record.service === name;
// Samples without a `method` are connection counts from proxies. The others come from sockets or clients.
const evidence: Evidence = {
  records,
  services: [...new Set(endpoints.map(({ service }) => service))].map((service) => ({
    service,
    endpoints: endpoints.filter(isForService(service)),
    backends: backends.filter(isForService(service)),
    connections: samples.filter(isForService(service)).filter(({ method }) => method === undefined),
    observations: samples.filter(isForService(service)).filter(({ method }) => method !== undefined),
  })),
  apiConnections: samples.filter(isForService('apiserver')),
  components: readFileSync(`${folder}/components`, 'utf8').split('\n'),
  isCompose: environment === 'compose',
  nowMs: Math.max(records.at(-1)?.timeMs ?? 0, samples.at(-1)?.toMs ?? 0),
};
writeFileSync(outputPath, gzipSync(JSON.stringify(evidence)));
